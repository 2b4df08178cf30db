#include "core/step_timer.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the CPU time of a long step is recorded") {
  Histogram steps({1});
  StepTimer timer(steps);
  const auto until = StepTimer::cpu_time() + 5ms;
  while (StepTimer::cpu_time() < until) continue;
  timer.end_step();
  CHECK(steps.snapshot().count == 1);
  CHECK(steps.snapshot().sum >= 5'000'000U);
}

}  // namespace tandemq
