// Points in time and durations. Pure code receives an Instant as a value and never reads a clock.
// A duration is a std::chrono type, usually Milliseconds; it becomes a number only in a packet, a
// record, JSON or a text. A duration without an initializer is indeterminate, like an int.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>

namespace tandemq {

using namespace std::chrono_literals;

using Nanoseconds = std::chrono::nanoseconds;
using Microseconds = std::chrono::microseconds;
using Milliseconds = std::chrono::milliseconds;
using Seconds = std::chrono::seconds;
using Minutes = std::chrono::minutes;
using Days = std::chrono::days;

// Milliseconds since the Unix epoch. The clock behind it never steps back and is anchored to the
// wall clock at start, so an Instant can be stored and survives a restart.
struct Instant {
  std::int64_t ms = 0;

  static constexpr Instant never() { return Instant{INT64_MAX}; }
  [[nodiscard]] constexpr bool is_never() const { return ms == INT64_MAX; }
  auto operator<=>(const Instant&) const = default;

  // Adds milliseconds or a coarser unit. Returns never() if this is never() or the sum overflows.
  template <typename Unit>
  constexpr Instant operator+(std::chrono::duration<std::int64_t, Unit> interval) const {
    constexpr Milliseconds kUnit = decltype(interval)(1);
    if (is_never() || interval.count() > INT64_MAX / kUnit.count()) return never();
    const std::int64_t step = interval.count() * kUnit.count();
    return step > 0 && ms > INT64_MAX - step ? never() : Instant{ms + step};
  }
  template <typename Unit>
  constexpr Instant operator-(std::chrono::duration<std::int64_t, Unit> interval) const {
    return *this + -interval;
  }
  template <typename Unit>
  constexpr Instant& operator+=(std::chrono::duration<std::int64_t, Unit> interval) {
    return *this = *this + interval;
  }
  constexpr Milliseconds operator-(Instant earlier) const { return Milliseconds(ms - earlier.ms); }
};

// Converts a reading of a std::chrono clock. The result counts from the epoch of that clock.
template <typename Source, typename Duration>
constexpr Instant to_instant(std::chrono::time_point<Source, Duration> time) {
  return Instant{time.time_since_epoch() / 1ms};
}

// Returns `duration` in seconds with their fraction, for rates and metrics.
constexpr double to_seconds(std::chrono::duration<double> duration) {
  return duration.count();
}

}  // namespace tandemq
