// An alert, a message of alerts, and the state of a channel that delivers them. Plain values; any
// thread. All times are wall time.
#pragma once

#include "base/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct Alert {
  enum class Event : std::uint8_t {
    failover,
    whole,  // The pair has a standby again after a failover.
    problem,
    resolved,
    test,
    outage,  // No node has served clients for a while, and one does again.
  };

  Event event = Event::test;
  std::string kind{};     // The name of a kind of problem; empty for the other events.
  std::string subject{};  // A node, a client or an address, or "12 clients". Untrusted.
  std::string finding{};  // The description, in sentences. Untrusted.
  std::string remedy{};   // The advice; may be empty. Untrusted.
  Instant at{};
};

inline constexpr std::array<std::string_view, 6> kAlertEventNames = {"failover", "whole", "problem",
                                                                     "resolved", "test",  "outage"};

// The content of one mail and one call of the webhook.
struct AlertMessage {
  std::string id{};  // Hexadecimal digits that are the same in each attempt to deliver it.
  std::string cluster{};
  std::string node{};  // The sender.
  Instant at{};
  std::vector<Alert> alerts{};  // Oldest first; never empty.
  std::uint64_t omitted = 0;    // The number of further alerts, for which there was no room.
};

enum class AlertChannel : std::uint8_t { webhook, mail, heartbeat };
inline constexpr std::array<std::string_view, 3> kAlertChannelNames = {"webhook", "mail",
                                                                       "heartbeat"};

// The counters run from the start of the process.
struct AlertChannelStatus {
  std::string_view name;    // One of kAlertChannelNames.
  std::string server{};     // HOST:PORT, which is not a secret; empty if the channel is not set.
  bool is_failing = false;  // Whether the last attempt with the current settings had an error.
  std::size_t queued = 0;
  std::uint64_t delivered = 0;
  std::uint64_t failures = 0;
  std::uint64_t dropped = 0;  // The messages that were pushed out of a full queue.
  Instant last_success_at{};  // Zero if there was none.
  Instant last_error_at{};
  std::string last_error{};
};

}  // namespace tandemq
