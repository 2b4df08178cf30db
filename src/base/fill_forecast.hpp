// FillForecast estimates when a queue or a disk will be full, from samples of its free room. Only
// steady growth counts: the most room in each of five consecutive periods must be less than in the
// period before. A burst fails that test, and so does a sawtooth that is shorter than a period. A
// longer sawtooth is recognised once it has given its room back. Pure; about 600 bytes.
#pragma once

#include "base/time.hpp"

#include <array>
#include <cstddef>
#include <optional>
#include <string>

namespace tandemq {

class FillForecast {
 public:
  // Records the free room, in any unit. `now` must not decrease.
  void add(double room, Instant now);

  // Returns the time from the last sample until no room is left. Returns nothing without steady
  // growth, or if that time is more than 30 times as long as the growth has been observed.
  [[nodiscard]] std::optional<Milliseconds> time_left() const { return estimate(0ms, 0); }
  // Returns whether growth of more than `noise`, over at least half a minute, uses up the room
  // within an hour. A warning that `is_raised` stays while time_left() is under two hours.
  [[nodiscard]] bool needs_warning(bool is_raised, double noise = 0) const;

 private:
  static constexpr std::array<Seconds, 5> kPeriods = {2s, 10s, 30s, 2min, 10min};
  static constexpr std::size_t kSteps = 4;
  struct Peak {
    double room = 0;
    Instant at{};
  };
  struct Series {
    std::array<Peak, kSteps + 1> peaks{};  // The most room in each period, oldest first.
    std::size_t periods = 0;               // The periods that have begun.
    Instant ends_at{};                     // The end of the current period.

    // Returns the room that is lost in a second, or 0 if the loss is not steady.
    [[nodiscard]] double rate() const;
  };

  [[nodiscard]] std::optional<Milliseconds> estimate(Milliseconds span_min, double noise) const;

  std::array<Series, kPeriods.size()> series_{};
  double room_ = 0;
  double lowest_ = 0;  // The room when it last shrank.
  Peak tooth_;         // The most room that was recently given back at once.
};

// Returns a text such as "full in about 35 minutes".
std::string describe_time_left(Milliseconds time);

}  // namespace tandemq
