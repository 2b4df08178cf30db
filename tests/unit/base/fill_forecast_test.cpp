#include "base/fill_forecast.hpp"

#include <random>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

// A random history of free room, with one sample a second.
struct FillTrial {
  explicit FillTrial(unsigned seed) : random(seed) {}

  int between(int low, int high) { return std::uniform_int_distribution(low, high)(random); }
  // Adds a sample, and returns whether a warning is raised.
  bool warns(double room) {
    forecast.add(room, now += 1s);
    is_raised = forecast.needs_warning(is_raised);
    return is_raised;
  }

  std::mt19937 random;
  FillForecast forecast;
  Instant now{1'700'000'000'000};
  bool is_raised = false;
};

}  // namespace

TEST_CASE("steady growth is forecast early and exactly, also after a burst") {
  for (unsigned seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    FillTrial trial(seed);
    const int start = trial.between(200, 9'000);
    const int burst_at = trial.between(start / 4, start);
    int wrong = 0;
    for (int room = start, age = 0; room > 0; room -= room == burst_at ? room / 3 : 1, ++age) {
      const bool warns = trial.warns(room);
      if (warns && trial.forecast.time_left() != Seconds(room)) ++wrong;
      if (warns ? room > 3'600 : room < 3'500 && age > 130) ++wrong;
    }
    CHECK(wrong == 0);
  }
}

TEST_CASE("a short burst raises no warning") {
  for (unsigned seed = 0; seed < 40; ++seed) {
    FillTrial trial(seed);
    const int start = trial.between(0, 600);
    const int end = start + trial.between(1, 20);
    double room = 30;
    int warnings = 0;
    for (int second = 0; second < 3'000; ++second) {
      if (second >= start && second < end) room -= 1;
      if (trial.warns(room)) ++warnings;
    }
    CHECK_MESSAGE(warnings == 0, seed);
  }
}

TEST_CASE("a sawtooth raises no warning after its first tooth, and does not hide growth") {
  for (unsigned seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    FillTrial trial(seed);
    const int period = trial.between(3, 600);
    const double height = trial.between(10, 500);
    int second = 0;
    const auto warns = [&](double room) {
      return trial.warns(room - height * (second++ % period) / period);
    };
    int warnings = 0;
    while (second < 4'000)
      if (warns(6'000) && second > period) ++warnings;
    CHECK(warnings == 0);
    double room = 6'000;
    while (room > 0 && !warns(room)) room -= 1;
    CHECK(room - height > 1'800);
  }
}

}  // namespace tandemq
