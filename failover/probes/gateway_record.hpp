// GatewayRecord: records when the gateways answered. A reply from any one gateway is enough. It
// counts for the time at which its request was sent. If the gateways have answered without a gap
// since the last contact with the peer, this node had a network throughout. So it is the peer that
// has none (machine.hpp).
// Pure. Owned by gateway_probe or by the simulator.
#pragma once

#include "base/time.hpp"

namespace tandemq {

class GatewayRecord {
 public:
  // Between two requests that were answered there may be so much.
  explicit GatewayRecord(Milliseconds gap) : gap_(gap) {}

  void on_response(Instant sent_at);

  [[nodiscard]] Instant responded_at() const { return responded_at_; }  // Zero: never.
  [[nodiscard]] Instant since() const { return since_; }                // Without a gap.

 private:
  const Milliseconds gap_;
  Instant responded_at_;
  Instant since_ = Instant::never();
};

}  // namespace tandemq
