// Message identity: what mqtt/identity.hpp describes, for the clients that ask for it. Others pay
// nothing. Pure functions.
#pragma once

#include "broker/step.hpp"

#include <string>

namespace tandemq {

bool asks_for_identity(const mqtt::Connect& packet);
// Adds to CONNACK that the client gets identities, and the filters of its session.
void announce_identity(const Step& step, const Connection& connection, mqtt::Properties& connack);
// A copy with the property.
MessageRef with_identity(const Message& message, const std::string& cluster);

}  // namespace tandemq
