// RoleEvent: a role change with its time and reason, as `tandemqctl events` shows it, and its file
// format. The file uses names instead of numbers, so a later version with other roles can read it.
//
//   tandemq role events 1
//   CHECKSUM TAB AT TAB TERM TAB FROM TAB EVENT TAB TO TAB WHY [TAB UNSERVED]
//
// When clients are served again after a takeover, its line comes a second time, with UNSERVED in
// milliseconds.
// The checksum, 16 hexadecimal digits, is of what stands behind its TAB. AT is in milliseconds
// since 1970. Pure values.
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
  std::uint64_t term = 0;  // The counter of the highest one that the node knew.
  std::string from;        // Empty: the process has started.
  std::string event;
  std::string to;
  std::string why;  // A sentence.
  // Of a takeover: from the last sign of the other node to the first client that was let in. None:
  // it was none, or no client has come yet.
  std::optional<Milliseconds> unserved_for{};
  bool operator==(const RoleEvent&) const = default;
};

// The event with which a node ends its role and restarts in the same process.
inline constexpr std::string_view kRestarts = "starts anew";
// The operator had failover.fence_command run: no change of the role.
inline constexpr std::string_view kFenced = "fence";
inline constexpr std::string_view kRoleEventsHead = "tandemq role events 1\n";
inline constexpr std::size_t kRoleTextBytesMax = 500;  // A longer one is cut.

std::string line_of(const RoleEvent& event);  // With its end.

struct RoleEventsRead {
  std::vector<RoleEvent> events;  // Those that are sound, in their order.
  std::size_t damaged = 0;        // Lines that are not.
};
// A file without our head is one damaged line.
RoleEventsRead read_role_events(std::string_view text);

}  // namespace tandemq::failover
