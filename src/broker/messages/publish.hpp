// Validates, routes and acknowledges a PUBLISH from a client (3.3). Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Routes and acknowledges the message, rejects it, or blocks its publisher until there is room.
void publish(Step& step, Connection& connection, mqtt::Publish&& packet);
// Publishes a message that a hub has built. If its route was revoked or the connection has to wait,
// the message takes the usual path.
void publish(Step& step, Connection& connection, ReceivedOnRoute&& event);
// Releases the packet id of an incoming QoS 2 message and sends PUBCOMP [MQTT-4.3.3-11].
void pubrel(Step& step, Connection& connection, const mqtt::Ack& packet);

}  // namespace tandemq
