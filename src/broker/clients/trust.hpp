// Decides which clients are trusted as bridges or sinks (auth.trust). Core thread.
//
// Any client may claim to be a bridge, and then gets the protocol behaviour of one. The claim
// affects only the messages that this client sends or receives. Only a trusted bridge can affect
// those of others, see broker/bridging/site.hpp. Trust belongs to the connection, so it is not
// stored.
//
// A session with a $sink/ id has larger queue limits, so only a verified sink may open or resume
// one. The session keeps these limits while its client is offline, whatever a reload changes.
#pragma once

#include "broker/step.hpp"

#include <string>

namespace tandemq {

// Sets Connection::trusted_bridge from the current settings, and reports an untrusted bridge as a
// problem. Call it after the login, after a reload, and periodically so that the problem stays
// listed. Does nothing for other clients.
void check_bridge_claim(Step& step, Connection& connection);

// Returns why a client that has logged in may not use its $sink/ id, with the setting to add.
// Returns an empty text if it may, or if it has another id.
std::string sink_refusal(const Step& step, const Connection& connection,
                         const mqtt::Connect& packet);

}  // namespace tandemq
