// password_edit: adds, changes or removes users in the text of a password file. All other lines are
// preserved, including comments. Pure functions; any thread.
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
  std::string kind;  // The hash type, such as "argon2id" or "pbkdf2-sha512".
};

// Returns the users in the order of the file. Fails if the file is invalid.
Result<std::vector<PasswordUser>> password_users(std::string_view file);
// Does the same for a file that is known to be valid, many times faster.
std::vector<PasswordUser> users_of_valid_file(std::string_view file);
// Removes the users whose name does not contain `search`, in any case.
void keep_matching_users(std::vector<PasswordUser>& users, std::string_view search);

struct PasswordEdit {
  std::string file;
  std::string_view done;  // "added", "replaced", "unchanged" or "deleted".
};

// Adds or replaces the user's line, or deletes it if `line` is empty. `line` comes from
// make_argon2id_entry() or make_scram_entry(). The file must be valid. Fails if the user to delete
// does not exist.
Result<PasswordEdit> change_user(std::string_view file, std::string_view user,
                                 std::string_view line);

using UserLines = std::map<std::string, std::string, std::less<>>;  // Lines by user name.
// Returns the text of the password file with `lines` added. An existing user's line is replaced if
// `replaces` is set, and is an error otherwise. The file must be valid.
Result<std::string> add_users(std::string_view file, UserLines lines, bool replaces);

}  // namespace tandemq
