// Delivers messages from the queue of a session to its connection, as far as the receiver's window
// allows (4.9 Flow Control), and resends them after a reconnect (4.4). Core thread.
#pragma once

#include "broker/step.hpp"
#include "mqtt/frame.hpp"

#include <algorithm>

namespace tandemq {

// The options with which one session receives a message.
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

// Sends the message to the session at once if its in-flight window has room, and otherwise queues
// it. QoS 0 is only queued if mqtt.queue_qos0 is set. A message that is too large for the client is
// dropped here, so something else must already refer to it in the log.
void assign(Step& step, const Session& session, const MessageRef& message, Assignment&& assignment);
// Sends or queues the message for the session, like the overload above, without looking up its
// connection. `connection` is null if the client is offline.
void assign(Step& step, const Session& session, Connection* connection, const MessageRef& message,
            Assignment&& assignment);

// Sends as many messages as the client's in-flight window allows: first those that an earlier
// connection left unacknowledged, then queued ones, then those that wait for other members of its
// shared groups. This step sends at most one page.
void pump(Step& step, Connection& connection);
// Makes continue_sending() send the client's next page.
void send_in_next_tick(BrokerContext& context, Connection& connection);
// Counts `bytes` that the client gets from a backlog or as retained messages. No window limits
// those at QoS 0, and a full outbox would drop them. So this ends the page at half of
// limits.outbox_bytes.
void pace(Step& step, Connection& connection, std::size_t bytes);
// Clears Connection::page_sent until the client's output so far has reached the kernel.
void end_page(Step& step, Connection& connection);
// Sends the next page to clients that have more to receive. Called once per tick.
void continue_sending(Step& step);

// Returns the broker's limit on messages in flight to this client, normally limits.max_inflight. An
// MQTT 3 bridge gets at most 20, because it has no Receive Maximum: Mosquitto 2.0 acknowledges and
// loses messages over its limit, and 2.1 disconnects. A sink gets 32,768 if it states a
// Receive Maximum, and otherwise at least 1,000.
std::uint32_t inflight_max(const Connection& connection);
// Returns the smaller of inflight_max() and the client's Receive Maximum.
std::uint32_t send_window(const Connection& connection);

// Returns whether a backlog must wait for acknowledgements although the window has room. Sending a
// large window at once would overflow the outbox and disconnect the client each time it returns.
// The messages in flight are assumed to be as large as `next`. The first 100 never wait (8 for a
// bridge of this broker). A sink has a larger outbox, see kSinkOutboxFactor.
bool would_fill_outbox(const BrokerContext& context, const Connection& connection,
                       const Delivery& next);

// Returns the Receive Maximum that the broker announces to this client: limits.receive_maximum,
// raised to at least 1,000 for a bridge, which carries a whole site.
std::uint16_t receive_maximum(const Connection& connection);

// Returns whether a message of this QoS would be sent at once. `connection` is null if the client
// is offline.
bool sends_at_once(const Session& session, const Connection* connection, mqtt::QoS qos);

// Returns the largest size in bytes that a PUBLISH of this message can have on this connection.
std::size_t packet_size(const Connection& connection, const Message& message, mqtt::QoS qos,
                        const SubscriptionIds& subscription_ids);
// Returns whether the message fits the client's Maximum Packet Size [MQTT-3.1.2-24].
inline bool fits(const Connection& connection, const Message& message, mqtt::QoS qos,
                 const SubscriptionIds& subscription_ids) {
  // With its full topic instead of an alias, and identifiers, it may exceed MQTT's own limit.
  const bool is_huge = message.size() > mqtt::kPacketSizeMax / 2;
  if (connection.packet_size_max == UINT32_MAX && !is_huge) return true;
  return packet_size(connection, message, qos, subscription_ids) <=
         std::min(connection.packet_size_max, mqtt::kPacketSizeMax);
}

// Returns whether one more message of this size would exceed the session's queue limits.
bool is_full(const BrokerContext& context, const Session& session, std::size_t message_size);

}  // namespace tandemq
