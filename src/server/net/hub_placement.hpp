// HubPlacement decides from the CPU load whether the hubs share the core thread or use their own. A
// message that crosses threads costs several wake-ups, which is most of the CPU time of a quiet
// broker, so only a busy core thread gains from help. Owned by MqttServer; core thread.
#pragma once

#include "base/time.hpp"

#include <chrono>

namespace tandemq {

class HubPlacement {
 public:
  static constexpr Milliseconds kInterval = 100ms;  // The time between two samples.

  // A reading of the clock and of the cumulative CPU times.
  struct Sample {
    std::chrono::steady_clock::time_point time{};
    Nanoseconds core_cpu{};
    Nanoseconds net_cpu{};  // The sum over all net threads.
  };

  explicit HubPlacement(const Sample& first) : last_(first) {}

  void add(const Sample& sample);
  [[nodiscard]] bool shares_core_thread() const { return quiet_samples_ >= kQuietSamples; }

 private:
  static constexpr int kQuietSamples = 10;

  Sample last_;
  int quiet_samples_ = kQuietSamples;
};

}  // namespace tandemq
