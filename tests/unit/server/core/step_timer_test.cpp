#include "server/core/step_timer.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the CPU time of a long step is recorded") {
  Histogram steps({1});
  StepTimer timer(steps);
  bool is_announced = false;
  SUBCASE("without begin_step()") {}
  SUBCASE("with begin_step() before and after the work") {
    is_announced = true;
  }
  if (is_announced) timer.begin_step();
  const auto until = StepTimer::cpu_time() + 5ms;
  while (StepTimer::cpu_time() < until) continue;
  if (is_announced) timer.begin_step();
  timer.end_step();
  CHECK(steps.snapshot().count == 1);
  CHECK(steps.snapshot().sum >= 5'000'000U);
}

}  // namespace tandemq
