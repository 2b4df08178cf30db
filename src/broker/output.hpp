// Outputs are the actions that a step of the broker sends to connections. The gate holds them until
// their record is committed. Then they go to the output sink (network thread or admin server) that
// owns the connection, which executes them in order. Plain, move-only values.
#pragma once

#include "access/access.hpp"
#include "base/ids.hpp"
#include "broker/messages/fast_route.hpp"
#include "mqtt/packet.hpp"
#include "storage/journal/message.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace tandemq {

// Sends a message. The sink chooses the Topic Alias once it is certain that the packet is sent.
struct Deliver {
  static constexpr std::uint32_t kNoExpiry = UINT32_MAX;

  std::uint32_t body = 0;              // The index in Outputs::bodies.
  std::uint32_t expiry_s = kNoExpiry;  // The remaining Message Expiry Interval.
  std::uint16_t packet_id = 0;
  mqtt::QoS qos{};
  bool retain = false;
  bool dup = false;
  std::vector<std::uint32_t> subscription_ids;
};

// A sink may have this many times limits.outbox_bytes of unsent output. With the default, its
// largest window then holds messages of 512 bytes.
inline constexpr std::size_t kSinkOutboxFactor = 4;

// The version and limits of the client, which apply to all further packets. Precedes its first AUTH
// or CONNACK.
struct Accepted {
  mqtt::Version version{};
  std::uint16_t max_topic_alias = 0;  // The highest alias that the broker may send.
  bool logged_in = true;              // False if the login continues with AUTH.
  std::uint16_t inflight_max = 0;     // The most messages that the client may leave unacknowledged.
  bool is_sink = false;               // See kSinkOutboxFactor.
};

// Any packet that is neither a forwarded message nor an Ack.
using OtherPacket = std::unique_ptr<mqtt::Packet>;

// Pauses or resumes reading from the connection, for example while its publisher waits for room in
// a queue.
struct ReadFrom {
  bool enabled = true;
};

// Requests the event SentAll when all earlier outputs have reached the kernel. The broker waits for
// it between pages of retained messages. Only one request may be pending.
struct NotifyWhenSent {};

// Sends all earlier outputs, then closes the connection.
struct Close {
  std::string cause;  // A clause for the log.
};

// A RouteRef lets the hub forward further messages of the connection itself.
using OutputAction = std::variant<Deliver, mqtt::Ack, OtherPacket, Accepted, ReadFrom,
                                  NotifyWhenSent, Close, RouteRef>;

struct Output {
  Output() = default;
  // Constructs the action in place, because moving a variant costs more than constructing one.
  template <class Action>
  Output(ConnectionId to, Action&& value)
      : connection(to),
        action(std::in_place_type<std::decay_t<Action>>, std::forward<Action>(value)) {}

  ConnectionId connection{};
  OutputAction action;
};

struct Outputs {
  std::vector<Output> list;
  std::vector<MessageRef> bodies;  // One reference per message, however many receivers it has.

  [[nodiscard]] bool empty() const { return list.empty(); }
  void clear() { list.clear(), bodies.clear(); }
};

}  // namespace tandemq
