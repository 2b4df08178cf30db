// CONNECT and CONNACK (3.1, 3.2): limits and rights, take-over, the session opened or resumed.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

void connect(Step& step, Connection& connection, mqtt::Connect packet);
// The client has logged in: opens or resumes its session and sends CONNACK. `data` is the last
// Authentication Data, if there is any.
void accept(Step& step, Connection& connection, std::string_view data);

}  // namespace tandemq
