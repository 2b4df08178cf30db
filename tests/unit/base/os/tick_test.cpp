#include "base/os/tick.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("timers that are set at different times expire together") {
  const std::chrono::steady_clock::time_point start(1h);
  for (Milliseconds late = 0ms; late < 50ms; ++late) {
    CHECK(next_tick(100ms, start + 400ms + late) == start + 500ms);
    CHECK(next_tick(500ms, start + late) == start + 500ms);
  }
  CHECK(next_tick(100ms, start + 99ms) == start + 200ms);  // Two ticks are never close together.
}

}  // namespace tandemq
