// new_users: makes the lines of a password file for users whose passwords are typed, generated or
// imported. Hashing is slow, so never call these functions on a core or net thread. Pure.
#pragma once

#include "access/password_edit.hpp"
#include "base/result.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns new, cryptographically secure random bytes at each call.
using RandomBytes = std::function<std::array<std::uint8_t, 16>()>;

struct HashedUser {
  std::string kind;  // "argon2id" or "scram-sha-256".
  std::string line;
};
// Hashes a password that a person has chosen. Fails if it is empty, or if the name is invalid.
// Returns the line from the password file `current` if that has the same password and hash type,
// because a new salt would disconnect the user's clients.
Result<HashedUser> hash_user(std::string_view user, std::string_view password, bool is_scram,
                             const RandomBytes& random, std::string_view current = {});

struct GeneratedUsers {
  UserLines lines;
  std::vector<std::string> passwords;  // In the order of the names.
};
// Gives each user a password of 128 random bits, which needs no slow hash. Fails if there is no
// name, or if one is invalid or repeated.
Result<GeneratedUsers> generate_users(const std::vector<std::string>& users,
                                      const RandomBytes& random);

// More plain passwords would take longer to hash than a command may run on a slow machine.
inline constexpr std::size_t kImportedPlainMax = 200;

struct ImportedUsers {
  UserLines lines;
  std::string summary;  // For the operator: how many lines had a hash, and how many a password.
};
// Reads a text with NAME:HASH or NAME:PASSWORD on each line, and hashes the plain passwords. With
// `is_preview` it uses a fast hash, so the lines must not be stored. The error quotes no line.
// Unchanged passwords keep their lines from `current`, as with hash_user().
Result<ImportedUsers> import_users(std::string_view text, bool is_preview,
                                   const RandomBytes& random, std::string_view current = {});

}  // namespace tandemq
