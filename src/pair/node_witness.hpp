// node_witness: what the witness says, for `status`. Core thread.
#pragma once

#include "failover/witness/witness_protocol.hpp"
#include "pair/node_status.hpp"

namespace tandemq {

WitnessStatus witness_status(const failover::WitnessProtocol& protocol, Instant now);

}  // namespace tandemq
