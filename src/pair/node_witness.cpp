#include "pair/node_witness.hpp"

namespace tandemq {

WitnessStatus witness_status(const failover::WitnessDialogue& dialogue, Instant now) {
  WitnessStatus status;
  status.answers = dialogue.answered_at().ms > 0 && dialogue.trouble().empty();
  status.takes_writes = !dialogue.full();
  if (dialogue.answered_at().ms > 0) status.age_ms = ms_between(dialogue.answered_at(), now);
  status.trouble = dialogue.concern();
  status.record = dialogue.entry().record;
  return status;
}

}  // namespace tandemq
