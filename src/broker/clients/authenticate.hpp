// Enhanced authentication (4.12): AUTH in CONNECT and re-authentication, method SCRAM-SHA-256.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// A CONNECT with an Authentication Method waits in connection.connect.
void begin_authentication(Step& step, Connection& connection);
void authenticate(Step& step, Connection& connection, const mqtt::Auth& packet);

}  // namespace tandemq
