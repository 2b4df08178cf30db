// ConsolePass: a credential for the web console. `tandemqctl console` issues a one-time code that
// is valid for a few minutes. The browser exchanges it for a token. Both are signed strings. The
// nodes share the key, so each accepts the other's tokens, even after a failover or a restart.
// Pure: the caller supplies time, key and randomness. Plain values.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

struct ConsolePass {
  enum class Kind : std::uint8_t { code, token };
  enum class Role : std::uint8_t { viewer, operator_ };

  Kind kind{};
  Role role{};
  std::int64_t made_at_ms = 0;  // Wall time, like ends_at_ms.
  std::int64_t ends_at_ms = 0;
  Milliseconds session_length{};  // The length of the session that a code starts.
  std::uint64_t number = 0;       // A random number that detects the reuse of a code.
  std::string user;               // The system user that ran `tandemqctl console`.
  bool operator==(const ConsolePass&) const = default;
};

inline constexpr std::size_t kConsoleUserSizeMax = 32;  // Bytes; a longer name is truncated.

std::string_view name(ConsolePass::Role role);

// Derives the key that signs console passes from the secret that the nodes share.
std::string console_key(std::string_view secret);
// Returns the pass and its signature in base64url: letters, digits, '-' and '_'.
std::string sign(const ConsolePass& pass, std::string_view key);
// Returns the pass, or nothing if the text is not one signed with this key. Ignores the expiry.
std::optional<ConsolePass> read_console_pass(std::string_view text, std::string_view key);

}  // namespace tandemq
