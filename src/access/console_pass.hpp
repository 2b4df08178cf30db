// ConsolePass: a credential for the web console. `tandemqctl console` issues a one-time code that
// is valid for a few minutes. The browser exchanges it, or a password, for a token. Both are signed
// strings. The nodes share the key, so each accepts the other's tokens, even after a failover or a
// restart. Pure: the caller supplies time, key and randomness. Plain values.
#pragma once

#include "access/accounts.hpp"
#include "base/console_role.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

struct ConsolePass {
  enum class Kind : std::uint8_t { code, token, api_token };  // The last is never signed.

  Kind kind{};
  ConsoleRole role{};
  std::int64_t made_at_ms = 0;  // Wall time, like ends_at_ms.
  std::int64_t ends_at_ms = 0;
  // In a code, the length of the session that it starts. In a token, the time from made_at_ms to
  // the idle timeout, or 0 if there is none.
  Milliseconds session_length{};
  std::uint64_t number = 0;   // See pass_number().
  std::string user;           // The account, or the system user that ran `tandemqctl console`.
  std::uint64_t account = 0;  // Account::stamp() at the login, or 0 without an account.
  bool operator==(const ConsolePass&) const = default;
};

// Returns the number that identifies a pass. Its high bits are the minute of `ends_at` and the
// others those of `random`, so a node that gets only the number knows how long to remember it.
std::uint64_t pass_number(Instant ends_at, std::uint64_t random);

// Derives the key that signs console passes from the secret that the nodes share.
std::string console_key(std::string_view secret);
// Returns the pass and its signature in base64url: letters, digits, '-' and '_'. A user name
// is truncated to kConsoleUserSizeMax.
std::string sign(const ConsolePass& pass, std::string_view key);
// Returns the pass, or nothing if the text is not one signed with this key. Ignores the expiry.
std::optional<ConsolePass> read_console_pass(std::string_view text, std::string_view key);

}  // namespace tandemq
