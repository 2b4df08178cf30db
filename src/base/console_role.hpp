// ConsoleRole: the rights of a session or an API token of the web console. Pure values.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq {

// Each role has the rights of those before it. Signed sessions contain these numbers.
enum class ConsoleRole : std::uint8_t { viewer, operator_, admin };

inline constexpr std::array<std::string_view, 3> kConsoleRoleNames = {"viewer", "operator",
                                                                      "admin"};

inline std::string_view name(ConsoleRole role) {
  return kConsoleRoleNames.at(static_cast<std::size_t>(role));
}

// Returns the role with this name, or nothing if there is none.
inline std::optional<ConsoleRole> parse_console_role(std::string_view text) {
  for (std::size_t i = 0; i < kConsoleRoleNames.size(); ++i)
    if (kConsoleRoleNames[i] == text) return static_cast<ConsoleRole>(i);
  return std::nullopt;
}

}  // namespace tandemq
