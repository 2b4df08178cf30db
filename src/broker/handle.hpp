// Handle: passes a packet to its rule, by its type and the phase of its connection.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

void handle(Step& step, Connection& connection, mqtt::Packet&& packet);

}  // namespace tandemq
