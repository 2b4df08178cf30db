// Delivery: from the queue of a session to its connection, as far as the receiver's window allows
// (4.9 Flow Control), and again after a reconnect (4.4).
#pragma once

#include "broker/step.hpp"
#include "mqtt/frame.hpp"

#include <algorithm>

namespace tandemq {

// A message for one session: sent at once if its connection has room, else queued.
struct Assignment {
  mqtt::QoS qos{};
  bool retain = false;
  std::uint64_t share = 0;
  SubscriptionIds subscription_ids;
};
// Returns the Subscription Identifier of the subscription as a list, which is empty if it has none.
inline SubscriptionIds subscription_ids_of(const Subscription& subscription) {
  return subscription.identifier == 0 ? SubscriptionIds()
                                      : SubscriptionIds{subscription.identifier};
}

// Something else must refer to the message in the log already, because one that is too large for
// its client is dropped here.
void assign(Step& step, const Session& session, const MessageRef& message, Assignment&& assignment);
// The same for a caller that knows the connection of the session; null: none.
void assign(Step& step, const Session& session, Connection* connection, const MessageRef& message,
            Assignment&& assignment);

// Sends what the window has room for: first what an earlier connection left unacknowledged, then
// the queue. Of a large window, this step sends only the first page.
void pump(Step& step, Connection& connection);
// Sends the next page to each client that has more to get. Called once a tick.
void continue_sending(Step& step);

// limits.max_inflight, and at most 20 for a bridge with MQTT 3. Such a bridge has no Receive
// Maximum: Mosquitto 2.0 acknowledges and loses what is over its limit, and 2.1 disconnects. A sink
// gets as many as it asks for, up to 1,000.
std::uint32_t inflight_max(const Connection& connection);
// The same, or the Receive Maximum of the client if that is smaller.
std::uint32_t send_window(const Connection& connection);

// Whether a backlog must wait for acknowledgements although the window has room. Sent at once, a
// large window would overflow the outbox, and the client would be disconnected at each return. The
// messages in flight are taken to be as large as `next`. The first 100 never wait (8 for a
// bridge of this broker).
bool would_fill_outbox(const BrokerContext& context, const Connection& connection,
                       const Delivery& next);

// limits.receive_maximum, and at least 1,000 for a bridge: it carries the messages of a whole site.
std::uint16_t receive_maximum(const Connection& connection);

// Whether a message of this QoS would be sent at once. Null: the client is away.
bool sends_at_once(const Session& session, const Connection* connection, mqtt::QoS qos);

// The most bytes that a PUBLISH with this message can have on this connection.
std::size_t packet_size(const Connection& connection, const Message& message, mqtt::QoS qos,
                        const SubscriptionIds& subscription_ids);
// [MQTT-3.1.2-24]: whether it fits the Maximum Packet Size of the client.
inline bool fits(const Connection& connection, const Message& message, mqtt::QoS qos,
                 const SubscriptionIds& subscription_ids) {
  // With its topic in place of an alias, and identifiers, it may be larger than any packet.
  const bool is_huge = message.size() > mqtt::kPacketSizeMax / 2;
  if (connection.packet_size_max == UINT32_MAX && !is_huge) return true;
  return packet_size(connection, message, qos, subscription_ids) <=
         std::min(connection.packet_size_max, mqtt::kPacketSizeMax);
}

// Whether one more message of this size would be over the session's limits.
bool is_full(const BrokerContext& context, const Session& session, std::size_t message_size);

}  // namespace tandemq
