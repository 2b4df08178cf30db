// Accounts: the people and the scripts that may use the web console. They are separate from MQTT
// users. The replicated configuration stores them as text, with one of these on each line:
//
//   account NAME ROLE CHANGED_MS ARGON2ID_HASH
//   token NAME ROLE CREATED_MS EXPIRES_MS SHA256_IN_HEX AUTHOR_IN_BASE64
//
// Times are wall times. Plain values; the caller supplies time and randomness. Any thread.
#pragma once

#include "base/console_role.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kConsoleUserSizeMax = 32;  // Bytes of a name.
inline constexpr std::size_t kAccountsMax = 200;        // The same limit applies to API tokens.
inline constexpr std::string_view kApiTokenPrefix = "tmq_";
inline constexpr std::size_t kApiTokenBytes = 32;  // The random bytes after the prefix.

struct Account {
  ConsoleRole role{};
  std::int64_t changed_at_ms = 0;
  std::string hash;  // See hash_account_password().

  // Returns a number that is never 0, and differs after each change. A session contains it.
  [[nodiscard]] std::uint64_t stamp() const;
};

struct ApiToken {
  ConsoleRole role{};
  std::int64_t created_at_ms = 0;
  std::int64_t expires_at_ms = 0;  // 0: never.
  std::string hash;                // See hash_api_token().
  std::string author;
};

struct Accounts {
  std::map<std::string, Account, std::less<>> people;  // By name, like `tokens`.
  std::map<std::string, ApiToken, std::less<>> tokens;

  // Parses the output of to_text(). The error names the line, and never quotes it.
  static Result<Accounts> parse(std::string_view text);
  [[nodiscard]] std::string to_text() const;

  // These fail with a message for the operator, and then change nothing.
  Result<void> add(const std::string& user, Account account);
  // Changes the role, the password or both. An empty `hash` keeps the password.
  Result<void> change(const std::string& user, std::optional<ConsoleRole> role,
                      const std::string& hash, std::int64_t now_ms);
  Result<void> remove(const std::string& user);
  Result<void> add_token(const std::string& label, ApiToken token);
  Result<void> remove_token(const std::string& label);

  [[nodiscard]] bool has_admin() const;  // API tokens do not count.
};

// Returns a phrase for each difference, such as "added anna (admin)". None has a hash.
std::vector<std::string> describe_changes(const Accounts& before, const Accounts& after);

// Returns the Argon2id hash of a new password. Fails if the password is too short or too long, or
// if memory runs out. Slow: never call it on a core or net thread. `salt` has 16 random bytes.
Result<std::string> hash_account_password(std::string_view password, std::string_view salt);
// Returns whether the password has this hash, or nothing if memory runs out. An empty hash stands
// for an unknown user: no password matches, and the check is just as slow.
std::optional<bool> verify_account_password(std::string_view hash, std::string_view password);
// Returns the hash of an API token. A fast one suffices, because a token has 256 random bits.
std::string hash_api_token(std::string_view token);

}  // namespace tandemq
