// Aligns the timers of periodic checks. Timers whose intervals divide each other then expire
// together, so that one wake-up serves all of them. Linux's round_jiffies() has the same purpose.
// Any thread.
#pragma once

#include "base/time.hpp"

#include <chrono>

namespace tandemq {

// Returns the last multiple of `interval` on the steady clock that is not after `deadline`.
inline std::chrono::steady_clock::time_point tick_before(
    std::chrono::steady_clock::time_point deadline, Milliseconds interval) {
  return deadline - deadline.time_since_epoch() % interval;
}

// Returns the multiple of `interval` on the steady clock that is nearest to one interval from now.
inline std::chrono::steady_clock::time_point next_tick(
    Milliseconds interval,
    std::chrono::steady_clock::time_point now = std::chrono::steady_clock::now()) {
  return tick_before(now + interval + interval / 2, interval);
}

}  // namespace tandemq
