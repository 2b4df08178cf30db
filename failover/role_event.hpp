// RoleEvent: one step of the failover rules, with its time and reason. Pure values; any thread.
#pragma once

#include "base/time.hpp"

#include <cstdint>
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
  bool after_crash = false;  // For a start: `why` says how the previous process has ended.
  bool operator==(const RoleEvent&) const = default;
};

// The event with which a node ends its role and restarts in the same process.
inline constexpr std::string_view kRestarts = "restart";
// The event for an operator's run of failover.fence_command. It does not change the role.
inline constexpr std::string_view kFenced = "fence";

// Returns the valid events of data.dir/role.events, which version 1.0.0 wrote. A line has a
// checksum of its remainder, and the fields from `at` to `why`, all separated by tabs.
std::vector<RoleEvent> read_role_events(std::string_view text);

}  // namespace tandemq::failover
