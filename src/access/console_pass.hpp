// ConsolePass: what opens the web console. `tandemqctl console` makes a code, which is good once
// and for some minutes; the browser gets a token for it. Both are signed texts: a node knows those
// of the other one because both have the key, also after a failover and a restart. Pure: time, key
// and randomness come in. Plain values.
#pragma once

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
  std::int64_t made_at_ms = 0;  // Wall time, as the next one.
  std::int64_t ends_at_ms = 0;
  std::int64_t session_ms = 0;  // Of a code: how long the session is going to last.
  std::uint64_t number = 0;     // Random; a code is known by it when it comes again.
  std::string user;             // The system user that ran `tandemqctl console`.
  bool operator==(const ConsolePass&) const = default;
};

inline constexpr std::size_t kConsoleUserSizeMax = 32;  // Bytes; a longer name is cut.

std::string_view name(ConsolePass::Role role);

// Of the secret that both nodes have.
std::string console_key(std::string_view secret);
std::string sign(const ConsolePass& pass, std::string_view key);  // Letters, digits, '-' and '_'.
// Nothing: it was not signed with this key, or is not a pass. The time is for the caller.
std::optional<ConsolePass> read_console_pass(std::string_view text, std::string_view key);

}  // namespace tandemq
