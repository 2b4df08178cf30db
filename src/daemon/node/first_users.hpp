// first_users: reads TANDEMQ_USERS and users.file, whose users go into the first version of the
// configuration. These functions keep no state.
#pragma once

#include "access/plain_users.hpp"
#include "base/result.hpp"
#include "config/config.hpp"

#include <string>
#include <string_view>

namespace tandemq {

// Returns the value of TANDEMQ_USERS and erases the variable, so that no program that the broker
// runs can read the passwords, not even in /proc. Call it before any thread starts.
std::string take_users_variable();

// Names the sources of the first users, such as "TANDEMQ_USERS". Returns "" if there is none, or if
// auth.password_file takes their place. `variable` is the value of TANDEMQ_USERS.
std::string first_users_sources(const Config& config, std::string_view variable);
// Returns the users of those sources. The error names the source and the position. Blocks on the
// disk.
Result<PlainUsers> read_first_users(const Config& config, std::string_view variable);
// Parses the text of users.file. The error names the file and the line.
Result<PlainUsers> parse_users_file(const Config& config, std::string_view text);

}  // namespace tandemq
