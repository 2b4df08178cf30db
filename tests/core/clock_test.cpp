#include "core/clock.hpp"

#include <cstdlib>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a clock begins as far ahead of the wall clock as it was before") {
  constexpr std::int64_t kHour_ms = 3'600'000;
  const Clock clock(-kHour_ms);
  CHECK(std::abs(clock.ahead_ms() + kHour_ms) < 1'000);
  CHECK(ms_between(clock.now(), clock.wall()) == doctest::Approx(kHour_ms).epsilon(0.001));
  set_log_ahead(-kHour_ms);
  CHECK(wall_ms(1'000) == 3'601'000);
  CHECK(show_log_time(0) == "1970-01-01 01:00:00Z");
  set_log_ahead(0);
}
