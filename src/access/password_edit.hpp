// password_edit: adds, changes or removes users in the text of a password file. All other lines
// are preserved, including comments. Does no file I/O.
#pragma once

#include "base/result.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct PasswordUser {
  std::string name;
  std::string kind;  // As it stands in the file: "argon2id", "scram-sha-256", "7", "6".
};

// In the order of the file, which has to be a good one.
Result<std::vector<PasswordUser>> password_users(std::string_view file);

struct PasswordEdit {
  std::string file;
  std::string_view done;  // "added", "replaced" or "deleted".
};

// `line` is of make_argon2id_entry() or make_scram_entry() for this user; empty: the user is
// deleted. The error says what is wrong with the file as it is, or that there is no such user to
// delete.
Result<PasswordEdit> change_user(std::string_view file, std::string_view user,
                                 std::string_view line);

using UserLines = std::map<std::string, std::string, std::less<>>;  // By user.
// Returns the file with these lines. Unless `replaces` is set, an existing user is an error.
Result<std::string> add_users(std::string_view file, UserLines lines, bool replaces);

}  // namespace tandemq
