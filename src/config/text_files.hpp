// text_files: reads a whole file, or the secret on its first line. The errors name the file and say
// what to do.
#pragma once

#include "base/result.hpp"

#include <string>
#include <vector>

namespace tandemq {

// The service that needs a file, for the advice in an error.
struct ServiceUser {
  const char* program = "tandemqd";
  const char* name = "tandemq";
};
inline constexpr ServiceUser kSinkServiceUser{"the sink", "tandemq-sink"};

// Returns the content of the file. Fails beyond 64 MB, as for a device or a log named by mistake.
Result<std::string> read_text_file(const std::string& path);
// A file that the settings of the service name. The error ends with denied_remedy().
Result<std::string> read_service_file(const std::string& path, const ServiceUser& user = {});
// "; give it to the user ..." if this user has no right to read the file, else empty.
std::string denied_remedy(const std::string& path, const ServiceUser& user = {});

// The first line of replication.secret_file, without its end. The error names the file and says how
// to make one.
Result<std::string> read_secret(const std::string& path);
// The same; then the old one, if the second line has it: while both nodes get a new secret, either
// will do.
Result<std::vector<std::string>> read_secrets(const std::string& path);
// Returns the keys of follower.key_file, 32 bytes each: one, or two while the pair changes its
// secret. The file has them in base64, one on each line.
Result<std::vector<std::string>> read_follower_keys(const std::string& path);
// What the error proposes; `denied`: the file is there, but this user must not read it.
std::string secret_remedy(const std::string& path, bool denied);
// The first line, of any length.
Result<std::string> read_first_line(const std::string& path, const ServiceUser& user = {});

}  // namespace tandemq
