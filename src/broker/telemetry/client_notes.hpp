// ClientNotes: what the broker records about its clients and itself for the operator, apart from
// messages. The primary sends it to the standby. Owned by the node until it leads, then by
// Telemetry.
#pragma once

#include "broker/telemetry/connection_history.hpp"
#include "broker/telemetry/problems.hpp"
#include "broker/telemetry/samples.hpp"

namespace tandemq {

struct ClientNotes {
  Problems problems;
  ConnectionHistory connections;
  Samples samples;
};

}  // namespace tandemq
