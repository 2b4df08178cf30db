// FastRoute: the receivers of one topic of one publisher, as the broker has found them. The hub of
// the publisher uses it to forward QoS 0 without the core thread (net/fast_path.hpp). For QoS 1 and
// 2 the hub builds the message, and the core skips matching and access rules. The flow cache of
// Open vSwitch works the same way: the slow path decides, the fast path repeats and counts. Made on
// the core thread; immutable, so any thread may read it.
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

inline constexpr std::size_t kFastPayloadMax = 8'000;  // Bytes. It is copied for each receiver.

// Shared by the routes of a publisher. The broker revokes it in the step that makes a route stale,
// before any output of that step is sent. So a message that is published after a SUBACK never takes
// a route without the new subscription.
struct RouteLease {
  std::atomic<bool> revoked{false};
  mqtt::QoS qos = mqtt::QoS::at_most_once;  // Of all messages on its routes.
};

struct FastRoute {
  struct Receiver {
    ConnectionId connection{};  // None: the client is away.
    SessionId session{};
    std::vector<std::uint32_t> subscription_ids;
    std::uint8_t qos = 0;  // Of its delivery.
  };

  std::shared_ptr<const RouteLease> lease;
  std::string topic;
  std::vector<Receiver> receivers;  // By connection, so those of one hub are neighbours.
};

using RouteRef = std::shared_ptr<const FastRoute>;

}  // namespace tandemq
