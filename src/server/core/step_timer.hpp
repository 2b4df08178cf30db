// StepTimer: measures the long steps of the core thread for the metrics. A step is the work between
// two chances of the event loop to serve something else. Owned by that loop; core thread.
#pragma once

#include "base/histogram.hpp"
#include "base/time.hpp"

#include <chrono>
#include <cstdint>
#include <ctime>
#include <utility>

#include <pthread.h>

namespace tandemq {

class StepTimer {
 public:
  explicit StepTimer(Histogram& long_step_ns) : long_step_ns_(long_step_ns) {}

  // Says that the thread has slept until about now, unless the step has begun already. Without this
  // call, a sleep looks like a long step, and costs a reading of the CPU clock.
  void begin_step() {
    if (!std::exchange(has_begun_, true)) began_ = std::chrono::steady_clock::now();
  }

  // Call after each step. Returns the CPU time of the step, and records it if that is 2 ms or more.
  // The value may include about 1 ms of the steps before it, and is zero for most short steps.
  Nanoseconds end_step() {
    const auto now = std::chrono::steady_clock::now();
    unmeasured_ += now - std::exchange(began_, now);
    has_begun_ = false;
    if (unmeasured_ < kReadInterval) return {};
    unmeasured_ = {};
    const auto before = std::exchange(used_, cpu_time());
    const Nanoseconds took = used_ - before;
    if (took >= kLongStep) long_step_ns_.observe(static_cast<std::uint64_t>(took.count()));
    return took;
  }

  // Returns the CPU time that a thread has used; by default the calling one.
  static Nanoseconds cpu_time(clockid_t thread = CLOCK_THREAD_CPUTIME_ID) {
    timespec used{};
    ::clock_gettime(thread, &used);
    return Seconds(used.tv_sec) + Nanoseconds(used.tv_nsec);
  }
  // Returns the CPU time that `thread` has used, or zero if it has ended.
  static Nanoseconds cpu_time_of(pthread_t thread) {
    clockid_t clock{};
    return ::pthread_getcpuclockid(thread, &clock) == 0 ? cpu_time(clock) : Nanoseconds();
  }

 private:
  static constexpr Nanoseconds kReadInterval = 500us;  // cpu_time() is a system call.
  static constexpr Milliseconds kLongStep = 2ms;

  Histogram& long_step_ns_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  bool has_begun_ = false;
  Nanoseconds unmeasured_{};  // The length of the steps since the CPU clock was read.
  Nanoseconds used_ = cpu_time();
};

}  // namespace tandemq
