#include "server/net/hub_placement.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("hubs leave a busy core thread at once, and return after a quiet second") {
  HubPlacement::Sample sample;
  HubPlacement placement(sample);
  const auto run = [&](int samples, int core_ms, int net_ms) {
    for (int i = 0; i < samples; ++i) {
      sample.time += 100ms;
      sample.core_cpu += Milliseconds(core_ms);
      sample.net_cpu += Milliseconds(net_ms);
      placement.add(sample);
    }
    return placement.shares_core_thread();
  };
  CHECK(run(20, 50, 0));
  CHECK(run(20, 10, 300));  // Handshakes keep the net threads busy, and move their hubs anyway.
  CHECK_FALSE(run(1, 51, 0));
  CHECK_FALSE(run(20, 5, 90));  // The core thread is idle only because the others do its work.
  CHECK_FALSE(run(9, 10, 20));
  CHECK_FALSE(run(1, 30, 20));
  CHECK_FALSE(run(9, 10, 20));
  CHECK(run(1, 10, 20));
}
