#include "pair/node_witness.hpp"

namespace tandemq {

WitnessStatus witness_status(const failover::WitnessProtocol& protocol, Instant now) {
  WitnessStatus status;
  status.answers = protocol.answered_at().ms > 0 && protocol.trouble().empty();
  status.takes_writes = !protocol.full();
  if (protocol.answered_at().ms > 0) status.age = now - protocol.answered_at();
  status.trouble = protocol.concern();
  status.record = protocol.entry().record;
  return status;
}

}  // namespace tandemq
