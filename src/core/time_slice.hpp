// TimeSlice: the time for which one kind of work may keep the core thread, before heartbeats, the
// peer and the witness are served again. Cheap enough to be asked after each event. Any thread.
#pragma once

#include <cstdint>
#include <ctime>

namespace tandemq {

class TimeSlice {
 public:
  // The clock advances with the timer interrupt, so a slice may end up to 10 ms later.
  static constexpr std::int64_t kLength_ms = 2;

  [[nodiscard]] bool is_over() const { return coarse_ms() >= end_ms_; }

 private:
  static std::int64_t coarse_ms() {
    timespec time{};
    ::clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
    return std::int64_t{time.tv_sec} * 1'000 + time.tv_nsec / 1'000'000;
  }

  std::int64_t end_ms_ = coarse_ms() + kLength_ms;
};

}  // namespace tandemq
