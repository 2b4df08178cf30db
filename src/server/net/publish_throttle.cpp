#include "server/net/publish_throttle.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kPauseMin = 100ms;
constexpr Milliseconds kRetryInterval =
    100ms;  // The wait before retrying a client that cannot be read for another reason.

}  // namespace

PublishThrottle::PublishThrottle(HubLoop& loop, std::function<bool(ConnectionId)> resume)
    : resume_(std::move(resume)), loop_(loop) {}

Instant PublishThrottle::now() {
  return to_instant(std::chrono::steady_clock::now());
}

Milliseconds PublishThrottle::pause(ConnectionId id, Instant opens_at) {
  const Instant begin = now();
  const Instant until = std::max(opens_at, begin + kPauseMin);
  set(id, until, begin);
  return until - begin;
}

void PublishThrottle::end_pause(ConnectionId id) {
  const Instant at = now();
  set(id, at, at);
}

void PublishThrottle::set(ConnectionId id, Instant until, Instant now) {
  pauses_.set(until, id);
  set_timer(now);
}

void PublishThrottle::set_timer(Instant now) {
  const Instant next = pauses_.next();
  if (next >= timer_at_) return;  // The timer is already set, or there is no pause.
  timer_at_ = next;
  loop_.after(next - now, [this, next] {
    if (timer_at_ == next) end_pauses();  // Otherwise an earlier timer has replaced this one.
  });
}

void PublishThrottle::end_pauses() {
  const Instant at = now();
  timer_at_ = Instant::never();
  while (const auto id = pauses_.take_due(at))
    if (!resume_(*id)) pauses_.set(at + kRetryInterval, *id);
  set_timer(at);
}

}  // namespace tandemq
