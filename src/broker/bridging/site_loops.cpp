#include "broker/bridging/site_loops.hpp"

namespace tandemq {
namespace {

constexpr std::size_t kDepartureSlots = 8'192;
constexpr Milliseconds kRingRoundMax = 10s;  // The longest round trip in a ring of slow links.
constexpr Milliseconds kUsualRound = 1s;
constexpr std::uint32_t kArrivalsPerWindow = 200;
// Two devices that send the same value do not stay in step.
constexpr std::uint32_t kChanceRounds = 2;
constexpr Milliseconds kRingRemembered = 10min;

void count_arrival(RingEvidence& evidence, std::uint64_t content, bool goes_round, Instant now) {
  if (goes_round) {
    ++evidence.returns;
    evidence.looping_content = content;
  }
  if (++evidence.arrivals < kArrivalsPerWindow) return;
  if (evidence.returns >= kArrivalsPerWindow / 4) evidence.drops_until = now + kRingRemembered;
  evidence.arrivals = evidence.returns = 0;
}

}  // namespace

SiteLoops::Departure* SiteLoops::find(std::uint64_t content, Instant now) {
  if (departures_.empty()) return nullptr;
  Departure& left = departures_[content % kDepartureSlots];
  return left.content == content && now - left.at <= kRingRoundMax ? &left : nullptr;
}

void SiteLoops::record_departure(std::uint64_t content, SessionId from, SessionId to, Instant now) {
  departures_.resize(kDepartureSlots);
  Departure* const left = find(content, now);
  if (left != nullptr && left->from != from) {
    left->at = now;
  } else {
    departures_[content % kDepartureSlots] = {content, now, from, to};
  }
}

// Closed connections stay in the table until it is full. A ring is then detected anew.
RingEvidence& SiteLoops::between(ConnectionId from, ConnectionId to) {
  constexpr std::size_t kPairsMax = 32'768;
  if (between_.size() >= kPairsMax) between_.clear();
  return between_[{from, to}];
}

bool SiteLoops::should_drop(std::uint64_t content, SessionId from, Instant now,
                            RingEvidence& evidence) {
  Departure* const left = find(content, now);
  if (left == nullptr && content == evidence.looping_content) {  // A device has published it.
    evidence.drops_until = {};
    evidence.returns = 0;
  }
  const bool may_be_ours = left != nullptr && left->to != from;
  const bool returns = may_be_ours && left->from != from;
  if (returns && left->back == SessionId::none) left->back = from;
  count_arrival(evidence, content, returns && left->back == from && ++left->rounds > kChanceRounds,
                now);
  // Once a ring is known, messages published at the other side are assumed to circle too.
  const bool again = returns || (may_be_ours && now - left->at <= kUsualRound);
  if (now >= evidence.drops_until || !again) return false;
  evidence.drops_until = now + kRingRemembered;
  return true;
}

}  // namespace tandemq
