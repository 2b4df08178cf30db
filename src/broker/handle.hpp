// Dispatches packets to the broker's rules. Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Handles, parks or refuses a packet, depending on its type and the phase of the connection.
void handle(Step& step, Connection& connection, mqtt::Packet&& packet);

}  // namespace tandemq
