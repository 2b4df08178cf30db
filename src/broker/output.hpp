// Outputs: what a step of the broker sends to connections. The gate holds them until their record
// is committed; then they go to the sink (net thread, admin server) that owns the connection, which
// carries them out in order. Plain values; move only.
#pragma once

#include "access/access.hpp"
#include "base/ids.hpp"
#include "broker/messages/fast_route.hpp"
#include "journal/message.hpp"
#include "mqtt/packet.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace tandemq {

// Forward a message. A topic alias is chosen by the sink, when it is sure that the packet is sent.
struct Deliver {
  static constexpr std::uint32_t kNoExpiry = UINT32_MAX;

  std::uint32_t body = 0;              // Index in Outputs::bodies.
  std::uint32_t expiry_s = kNoExpiry;  // What is left of the Message Expiry Interval.
  std::uint16_t packet_id = 0;
  mqtt::QoS qos{};
  bool retain = false;
  bool dup = false;
  std::vector<std::uint32_t> subscription_ids;
};

// The version and limits of the client, which apply to all further packets. Precedes its first AUTH
// or CONNACK.
struct Accepted {
  mqtt::Version version{};
  std::uint16_t max_topic_alias = 0;  // Ours towards the client.
  bool logged_in = true;              // False: the login continues with AUTH.
  std::uint16_t inflight_max = 0;     // Messages that may be unacknowledged by the client.
};

// Any packet that is neither a forwarded message nor an Ack.
using OtherPacket = std::unique_ptr<mqtt::Packet>;

// Stop or resume reading from the connection, for example while its publisher waits for room in a
// queue.
struct ReadFrom {
  bool enabled = true;
};

// Answer with the event SentAll when everything put out before is with the kernel: the broker waits
// for this before it continues a long answer (retained messages). One at a time.
struct NotifyWhenSent {};

// Send what was put out before, then close.
struct Close {
  std::string cause;  // For the log.
};

// A RouteRef lets the hub forward further messages of the connection itself.
using OutputAction = std::variant<Deliver, mqtt::Ack, OtherPacket, Accepted, ReadFrom,
                                  NotifyWhenSent, Close, RouteRef>;

struct Output {
  Output() = default;
  // Makes the action in its place: moving a variant costs more than making one.
  template <class Action>
  Output(ConnectionId to, Action&& value)
      : connection(to),
        action(std::in_place_type<std::decay_t<Action>>, std::forward<Action>(value)) {}

  ConnectionId connection{};
  OutputAction action;
};

struct Outputs {
  std::vector<Output> list;
  std::vector<MessageRef> bodies;  // One reference a message, however many receivers it has.

  [[nodiscard]] bool empty() const { return list.empty(); }
  void clear() { list.clear(), bodies.clear(); }
};

}  // namespace tandemq
