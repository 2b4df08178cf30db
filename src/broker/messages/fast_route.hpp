// A FastRoute caches the receivers that the broker has found for one topic of one publisher. The
// publisher's hub uses it to forward QoS 0 without the core thread (server/net/fast_path.hpp). For
// QoS 1 and 2 the hub builds the message, and the core skips matching and access rules. The flow
// cache of Open vSwitch works the same way: the slow path decides, and the fast path repeats and
// counts. Created on the core thread and immutable, so any thread may read it.
#pragma once

#include "base/ids.hpp"
#include "mqtt/packet.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace tandemq {

// The largest payload on a route, in bytes. It is copied for each receiver.
inline constexpr std::size_t kFastPayloadMax = 8'000;

// The validity that all routes of a publisher share. The broker revokes it in the step that makes a
// route stale, before any output of that step is sent. So a message that is published after a
// SUBACK never takes a route without the new subscription.
struct RouteLease {
  std::atomic<bool> revoked{false};
  mqtt::QoS qos = mqtt::QoS::at_most_once;    // The QoS of all messages on its routes.
  std::size_t payload_max = kFastPayloadMax;  // A larger payload goes through the broker's checks.
};

struct FastRoute {
  struct Receiver {
    ConnectionId connection{};  // None if the client is offline.
    SessionId session{};
    std::vector<std::uint32_t> subscription_ids;
    std::uint8_t qos = 0;  // The QoS of the delivery.
  };

  std::shared_ptr<const RouteLease> lease;
  std::string topic;
  std::vector<Receiver> receivers;  // Sorted by connection, so that those of one hub are adjacent.
  // The bytes of the last payload that the hub reports for the TopicMeter; 0 if nobody watches.
  std::uint16_t sample_bytes = 0;
};

using RouteRef = std::shared_ptr<const FastRoute>;

}  // namespace tandemq
