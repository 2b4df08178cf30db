// PUBACK, PUBREC and PUBCOMP of a receiver (4.3), by the table in session/handshake.hpp.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

void acknowledge(Step& step, Connection& connection, const mqtt::Ack& packet);

}  // namespace tandemq
