#include "failover/probes/gateway_record.hpp"

namespace tandemq {

// A late reply to an older ping does not close a gap.
void GatewayRecord::on_response(std::uint64_t number, Instant sent_at, std::uint64_t last_sent,
                                Instant now) {
  if (number <= number_) return;
  const bool has_gap = last_sent > last_sent_ + 1 && now - arrived_at_ > gap_;
  if (since_.is_never() || has_gap) since_ = now;
  number_ = number;
  responded_at_ = sent_at;
  arrived_at_ = now;
  last_sent_ = last_sent;
}

}  // namespace tandemq
