// This directory has the rules for the life of a client: admission, login, its session and its
// will, and the end of each. A login can wait for a worker and a large session ends in pages, so
// each stage is a separate function that a later step can resume from the ConnectionPhase. Core
// thread.
//
// This file handles CONNECT and CONNACK (3.1, 3.2): limits, permissions, session takeover, and
// opening or resuming the session.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Checks a CONNECT and starts the login, or refuses the client.
void connect(Step& step, Connection& connection, mqtt::Connect packet);
// Opens or resumes the session of a client that has logged in and sends CONNACK, unless a limit or
// a rule refuses it. `data` is the last Authentication Data, or empty.
void accept(Step& step, Connection& connection, std::string_view data);

}  // namespace tandemq
