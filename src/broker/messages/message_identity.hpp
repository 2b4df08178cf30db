// Message identity: what mqtt/identity.hpp describes, for the clients that ask for it. Others pay
// nothing. Pure functions.
#pragma once

#include "broker/step.hpp"

#include <string>

namespace tandemq {

bool asks_for_identity(const mqtt::Connect& packet);
// Adds to CONNACK that the client gets identities, and the filters of its session.
void announce_identity(const Step& step, const Connection& connection, mqtt::Properties& connack);
// Returns a copy with the identity, and with the time of publication at another site.
MessageRef with_identity(const Message& message, const std::string& cluster);
// Returns whether a sink's packet reports a problem. If so, lists or ends that problem.
bool note_sink_report(Step& step, const Connection& connection, const mqtt::Publish& packet);

}  // namespace tandemq
