// node_witness: what the witness says, for `status`. Core thread.
#pragma once

#include "failover/witness/witness_dialogue.hpp"
#include "pair/node_status.hpp"

namespace tandemq {

WitnessStatus witness_status(const failover::WitnessDialogue& dialogue, Instant now);

}  // namespace tandemq
