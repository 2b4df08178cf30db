// Decides which messages may wait for the commit window (store.commit_window_ms), so that many
// share one record, one sync and one round trip to the standby. PostgreSQL's commit_delay and
// Kafka's linger.ms do the same. Only the outputs of a PUBLISH and of its handshakes may wait; any
// other output that needs the record closes the window (server/core/primary.cpp). Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Returns whether the acknowledgement and deliveries of this message may wait for the commit window
// (store.commit_window_ms). They may not if an `ack` rule says so, or if the publisher seems to
// wait for each acknowledgement, because the window would then limit its rate. Call it once for
// each PUBLISH.
bool may_gather(const Step& step, Connection& publisher, const Message& message);

}  // namespace tandemq
