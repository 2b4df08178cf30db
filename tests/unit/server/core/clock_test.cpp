#include "server/core/clock.hpp"

#include <chrono>
#include <cstdlib>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a clock begins as far ahead of the wall clock as it was before") {
  constexpr Milliseconds kHour = 1h;
  const Clock clock(-kHour);
  CHECK(std::chrono::abs(clock.ahead() + kHour) < 1s);
  CHECK(to_seconds(clock.wall() - clock.now()) ==
        doctest::Approx(to_seconds(kHour)).epsilon(0.001));
  set_log_ahead(-kHour);
  CHECK(wall_ms(1'000) == 3'601'000);
  CHECK(show_log_time(0) == "1970-01-01 01:00:00Z");
  set_log_ahead(0ms);
}
