// RoleEvent: a role change with its time and reason, as `tandemqctl events` shows it, and its file
// format. The file uses names instead of numbers, so a later version with other roles can read it.
//
//   tandemq role events 1
//   CHECKSUM TAB AT TAB TERM TAB FROM TAB EVENT TAB TO TAB WHY [TAB UNSERVED]
//
// When clients are served again after a takeover, the takeover's line is repeated with UNSERVED in
// milliseconds. The checksum, 16 hexadecimal digits, covers the rest of the line after the first
// TAB. AT is in milliseconds since 1970. Pure values; any thread.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq::failover {

struct RoleEvent {
  Instant at;
  std::uint64_t term = 0;  // The counter of the highest term that the node knew.
  std::string from;        // Empty: the process has started.
  std::string event;
  std::string to;
  std::string why;
  // For a takeover: the time from the last contact with the peer until the first client was
  // accepted. Empty for other events, and until a client has connected.
  std::optional<Milliseconds> unserved_for{};
  bool operator==(const RoleEvent&) const = default;
};

// The event with which a node ends its role and restarts in the same process.
inline constexpr std::string_view kRestarts = "restart";
// The event for an operator's run of failover.fence_command. It does not change the role.
inline constexpr std::string_view kFenced = "fence";
inline constexpr std::string_view kRoleEventsHead = "tandemq role events 1\n";
inline constexpr std::size_t kRoleTextBytesMax = 500;  // Longer texts are truncated.

// Formats `event` as one line of the file, including the newline.
std::string line_of(const RoleEvent& event);

struct RoleEventsRead {
  std::vector<RoleEvent> events;  // The valid events, in file order.
  std::size_t damaged = 0;        // The number of invalid lines.
};
// Parses the text of the file. A file without the header line counts as one damaged line.
RoleEventsRead read_role_events(std::string_view text);

}  // namespace tandemq::failover
