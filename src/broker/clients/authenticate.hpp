// Enhanced authentication (4.12) with SCRAM-SHA-256, for CONNECT and for re-authentication. Core
// thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Starts the exchange for the CONNECT in connection.connect, which has an Authentication Method.
void begin_authentication(Step& step, Connection& connection);
// Handles an AUTH packet, which continues an exchange or starts a re-authentication.
void authenticate(Step& step, Connection& connection, const mqtt::Auth& packet);

}  // namespace tandemq
