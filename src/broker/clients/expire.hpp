// Handles the broker's timers: Keep Alive, the connect timeout, token expiry, session expiry, Will
// Delay, retained messages and blocked publishers. Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Runs the handler of a timer that is due.
void expire(Step& step, const Due& due);

// Removes a few obsolete timers. A deadline may be years away, and its timer holds a topic or a
// client id that no limit counts once the message or the will is gone.
void sweep_timers(BrokerContext& context);

// Sets the timer that closes a connection when its token expires, if it ever does.
void watch_login(Step& step, const Connection& connection);

}  // namespace tandemq
