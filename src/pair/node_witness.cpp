#include "pair/node_witness.hpp"

namespace tandemq {

WitnessStatus witness_status(const failover::WitnessProtocol& protocol, Instant now) {
  WitnessStatus status;
  status.available = protocol.responded_at().ms > 0 && protocol.error().empty();
  status.writable = !protocol.full();
  if (protocol.responded_at().ms > 0) status.age = now - protocol.responded_at();
  status.problem = protocol.warning();
  status.record = protocol.entry().record;
  return status;
}

}  // namespace tandemq
