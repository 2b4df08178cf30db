// plain_users: turns a list of NAME:PASSWORD entries, as in TANDEMQ_USERS and users.file, into a
// password file. A PASSWORD that begins like a hash of a password file is taken as that hash.
// Any other hash is refused, because it would otherwise become the password.
// Errors give the position of an entry and quote nothing, because any part of a malformed entry may
// be a password. Pure.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace tandemq {

using PlainUsers = std::map<std::string, std::string, std::less<>>;  // Passwords by user name.

// Adds the entries of `text`, which are separated by white space. Fails for a malformed entry, and
// for a user that is already in `users`. The error begins with "entry N: ".
Result<void> add_user_words(std::string_view text, PlainUsers& users);
// Does the same for a text with one entry on each line. Trims the lines, and skips empty lines and
// comments. The error begins with "line N: ".
Result<void> add_user_lines(std::string_view text, PlainUsers& users);

// UserHasher hashes the passwords with Argon2id. Each salt is derived from the user name and a
// random seed, which the first line of the result records. So every node that adopts this seed gets
// the same text from the same users, and an unchanged password keeps its hash. Remembers the
// passwords that it has hashed. One thread at a time, and never a core or net thread.
class UserHasher {
 public:
  explicit UserHasher(std::string seed) : seed_(std::move(seed)) {}

  // Uses the seed of this earlier result from now on. Does nothing for any other text.
  void adopt_seed(std::string_view password_file);
  // Returns the text of the password file. Computes at most `hashes_max` hashes, and returns
  // nothing if more are needed; the next call continues. Fails if memory runs out.
  Result<std::optional<std::string>> hash(const PlainUsers& users, std::size_t hashes_max);

 private:
  struct Hashed {
    std::string password;
    std::string line;
  };

  std::string seed_;
  std::map<std::string, Hashed, std::less<>> hashed_;  // By user name.
};

}  // namespace tandemq
