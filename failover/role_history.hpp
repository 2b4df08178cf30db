// RoleHistory: this node's recent steps through the failover rules, for `status` and the alerts.
// The timeline stores them. Pure; owned by OutageService; core thread.
#pragma once

#include "failover/role_event.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

namespace tandemq::failover {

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
