// trust: which clients are trusted as bridges or sinks (auth.trust).
//
// Any client may claim to be a bridge, and gets the protocol behaviour of one. The claim affects
// only the messages that this client sends or receives. Only a trusted bridge can affect those of
// others, see broker/bridging/site.hpp. The right belongs to the connection, so nothing of it is
// stored.
//
// A session with a $sink/ id has larger queue limits, so only a proven sink may open or resume one.
// The session keeps these limits while its client is away, whatever a reload changes.
// Core thread.
#pragma once

#include "broker/step.hpp"

#include <string>

namespace tandemq {

// Sets Connection::trusted_bridge by the settings in force, and reports a claim without the right
// as a problem. Call it after the login, after a reload, and periodically so that the problem stays
// listed. Does nothing for other clients.
void check_bridge_claim(Step& step, Connection& connection);

// Returns why a client that has logged in may not use its $sink/ id, with the setting to add.
// Returns an empty text if it may, or if it has another id.
std::string sink_refusal(const Step& step, const Connection& connection,
                         const mqtt::Connect& packet);

}  // namespace tandemq
