#include "broker/site_loops.hpp"

namespace tandemq {
namespace {

constexpr std::size_t kPlaces = 8'192;
constexpr std::int64_t kRoundMax_ms = 10'000;  // Of a ring of slow links.
constexpr std::int64_t kUsualRound_ms = 1'000;
constexpr std::uint32_t kJudged = 200;  // Arrivals.
constexpr std::int64_t kRemembered_ms = 600'000;

}  // namespace

SiteLoops::Seen SiteLoops::note(std::uint64_t content, SessionId from, Instant now) {
  if (seen_.empty()) seen_.resize(kPlaces);
  Seen& seen = seen_[content % kPlaces];
  if (seen.content != content || ms_between(seen.at, now) > kRoundMax_ms)
    seen = {content, Instant{}, from};
  const Seen before = seen;
  seen.at = now;
  return before;
}

void SiteLoops::leaves(std::uint64_t content, SessionId from, Instant now) {
  note(content, from, now);
}

bool SiteLoops::comes_back(std::uint64_t content, SessionId from, Instant now) {
  const Seen before = note(content, from, now);
  const bool returns = before.from != from;
  if (returns) ++returns_;
  if (++arrivals_ == kJudged) {
    if (returns_ >= kJudged / 2) drops_until_ = now.plus_ms(kRemembered_ms);
    arrivals_ = returns_ = 0;
  }
  // Once there is a ring, what was published at the other side goes round, too.
  const bool again = returns || ms_between(before.at, now) <= kUsualRound_ms;
  if (now >= drops_until_ || !again) return false;
  drops_until_ = now.plus_ms(kRemembered_ms);
  return true;
}

}  // namespace tandemq
