// A blocked publisher waits for room in a full queue or on the disk. Its messages are parked, which
// means kept in its Connection and handled in order later, while its other packets are served. All
// packets of a client are parked while its login is checked or its SUBSCRIBE with very many filters
// is in progress. Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Parks a packet for which there is no room, and blocks its publisher until a queue has shrunk.
void block(Step& step, Connection& connection, mqtt::Packet packet);
// Returns whether a packet must wait behind parked ones: a PUBLISH of a blocked publisher, so that
// messages stay in order [MQTT-4.6.0-5], and a PUBREL whose PUBLISH is parked.
bool must_wait(const Connection& connection, const mqtt::Packet& packet);
// Parks a packet behind the others. Pauses reading from the connection if too much is parked.
void park(Step& step, Connection& connection, mqtt::Packet packet);
// Handles the packets that the connection has received and parked, in order, until one has to wait
// again.
void unblock(Step& step, Connection& connection);
// Retries blocked publishers in order of arrival, if a queue has shrunk.
void retry_blocked(Step& step);
// Discards the parked packets of a connection that ends. A blocked publisher's QoS 0 messages are
// counted as dropped. The others were never acknowledged, so the client still has them.
void forget_parked(Step& step, Connection& connection);

}  // namespace tandemq
