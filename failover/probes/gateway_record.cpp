#include "failover/probes/gateway_record.hpp"

namespace tandemq {

// A late reply to an older ping does not close a gap.
void GatewayRecord::on_response(std::uint64_t number, Instant sent_at) {
  if (number <= number_) return;
  const bool has_gap = number > number_ + 1 && sent_at - responded_at_ > gap_;
  if (since_.is_never() || has_gap) since_ = sent_at;
  number_ = number;
  responded_at_ = sent_at;
}

}  // namespace tandemq
