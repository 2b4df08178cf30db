// Handles acknowledgements from receivers (4.3), using the table in storage/state/handshake.hpp.
// Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Applies a PUBACK, PUBREC or PUBCOMP to its delivery, and sends the PUBREL or the next messages.
// Closes the connection if the packet does not match the QoS of the delivery.
void acknowledge(Step& step, Connection& connection, const mqtt::Ack& packet);

}  // namespace tandemq
