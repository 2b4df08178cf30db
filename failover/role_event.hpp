// RoleEvent: one step of the failover rules, with its time and reason. Pure values; any thread.
//
// RoleHistory: this node's recent steps through the failover rules, for `status` and the alerts.
// The timeline stores them. Pure; owned by OutageService; core thread.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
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

// Returns the valid events of data.dir/role.events, which the preview wrote. A line has a
// checksum of its remainder, and the fields from `at` to `why`, all separated by tabs.
std::vector<RoleEvent> read_role_events(std::string_view text);

// Counters since the start of the process. Owned by main.
struct RoleCounts {
  std::uint64_t runs = 0;  // The number of times that the node has started, or restarted itself.
  std::uint64_t changes = 0;
  std::uint64_t leads = 0;  // The number of times that this node has begun to lead.
  // The number of times that the primary was silent for at least half of heartbeat.timeout_ms, but
  // not long enough for a failover.
  std::uint64_t near_misses = 0;
  bool lacked_address = false;  // This node did not get the virtual IP when it last led.

  void add(const RoleEvent& event);
};

class RoleHistory {
 public:
  static constexpr std::size_t kKept = 1'000;

  // add() calls `on_added` when the new event is the last of events().
  explicit RoleHistory(std::function<void()> on_added) : on_added_(std::move(on_added)) {}

  void add(RoleEvent event);
  // Returns the events, oldest first.
  [[nodiscard]] const std::deque<RoleEvent>& events() const { return events_; }

 private:
  const std::function<void()> on_added_;
  std::deque<RoleEvent> events_;
};

}  // namespace tandemq::failover
