#include "pair/node_witness.hpp"

namespace tandemq {

WitnessStatus witness_status(const failover::WitnessProtocol& protocol, Instant now) {
  WitnessStatus status;
  status.answers = protocol.responded_at().ms > 0 && protocol.error().empty();
  status.takes_writes = !protocol.full();
  if (protocol.responded_at().ms > 0) status.age = now - protocol.responded_at();
  status.trouble = protocol.warning();
  status.record = protocol.entry().record;
  return status;
}

}  // namespace tandemq
