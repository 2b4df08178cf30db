// Delivery: from the queue of a session to its connection, as far as the receiver's window allows
// (4.9 Flow Control), and again after a reconnect (4.4).
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// A message for one session: sent at once if its connection has room, else queued.
struct Assignment {
  mqtt::QoS qos{};
  bool retain = false;
  std::uint64_t share = 0;
  SubscriptionIds subscription_ids;
};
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

// limits.receive_maximum, and at least 1,000 for a bridge: it carries the messages of a whole site.
std::uint16_t receive_maximum(const Connection& connection);

// Whether a message of this QoS would be sent at once. Null: the client is away.
bool sends_at_once(const Session& session, const Connection* connection, mqtt::QoS qos);

// [MQTT-3.1.2-24]: whether a PUBLISH with this message fits the Maximum Packet Size of the client.
bool fits(const Connection& connection, const Message& message, mqtt::QoS qos,
          const SubscriptionIds& subscription_ids);

// Whether one more message of this size would be over the session's limits.
bool is_full(const BrokerContext& context, const Session& session, std::size_t message_size);

}  // namespace tandemq
