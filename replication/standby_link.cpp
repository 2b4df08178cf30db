#include "replication/standby_link.hpp"

#include <algorithm>

namespace tandemq {

StandbyLink::StandbyLink(const ReplicationConfig& config)
    : ping_interval_(std::min(config.heartbeat_interval, config.timeout / 4)) {}

void StandbyLink::begin(const Hello& hello, Instant now) {
  hello_ = hello;
  last_frame_at_ = pinged_at_ = now;
  pings_ = 0;
  unanswered_.clear();
}

Ping StandbyLink::ping(Lsn committed, bool in_sync, Instant now) {
  unanswered_.push_back({++pings_, now});
  pinged_at_ = now;
  return {committed, in_sync, pings_};
}

void StandbyLink::answered(std::uint64_t number) {
  for (; !unanswered_.empty() && unanswered_.front().number <= number; unanswered_.pop_front())
    promised_at_ = unanswered_.front().at;
}

}  // namespace tandemq
