#include "failover/probes/gateway_record.hpp"

namespace tandemq {

// A late reply to an older ping does not close a gap.
void GatewayRecord::on_response(Instant sent_at) {
  if (sent_at <= responded_at_) return;
  if (since_.is_never() || sent_at - responded_at_ > gap_) since_ = sent_at;
  responded_at_ = sent_at;
}

}  // namespace tandemq
