// Blocked publishers wait for room in a full queue or on the disk. Their messages are parked and
// handled in order later; their other packets are served. While a login is checked, or a SUBSCRIBE
// with very many filters is under way, all packets of the client are parked.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Parks a packet that has no room. It is tried again when a queue has shrunk.
void block(Step& step, Connection& connection, mqtt::Packet packet);
// Whether a packet must wait behind parked ones: a PUBLISH of a blocked publisher, so that messages
// stay in order [MQTT-4.6.0-5], and a PUBREL whose PUBLISH is parked.
bool must_wait(const Connection& connection, const mqtt::Packet& packet);
// Parks a packet behind another one. When much is parked, the broker stops reading from the
// connection.
void park(Step& step, Connection& connection, mqtt::Packet packet);
// Handles the parked packets, until one has to wait again.
void unblock(Step& step, Connection& connection);
// Tries blocked publishers again, first come first served, if a queue has shrunk.
void retry_blocked(Step& step);
// The connection ends. Its parked messages of QoS 0 are counted as dropped. Others were never
// acknowledged, so they stay with the client.
void forget_parked(Step& step, Connection& connection);

}  // namespace tandemq
