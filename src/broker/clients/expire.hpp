// Expire: what happens because time has passed (keep-alive, connect time-out, an expired token,
// session expiry, will delay, retained messages, blocked publishers).
#pragma once

#include "broker/step.hpp"

namespace tandemq {

void expire(Step& step, const Due& due);

// Removes a few timers that have no purpose any more. A deadline may be years away, and its timer
// holds a topic or a client id that no limit counts once the message or the will is gone.
void sweep_timers(BrokerContext& context);

// Sets the timer that closes a connection when its login ends, if it ends at all.
void watch_login(Step& step, const Connection& connection);

}  // namespace tandemq
