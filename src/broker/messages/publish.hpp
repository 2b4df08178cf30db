// PUBLISH from a client (3.3): what it must satisfy, and how it is answered.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

void publish(Step& step, Connection& connection, mqtt::Publish&& packet);
// Publishes a message that a hub has built. If its route was revoked or the connection has to wait,
// the message takes the usual path.
void publish(Step& step, Connection& connection, ReceivedOnRoute&& event);
// PUBREL: the client's second half of QoS 2 [MQTT-4.3.3-11].
void pubrel(Step& step, Connection& connection, const mqtt::Ack& packet);

}  // namespace tandemq
