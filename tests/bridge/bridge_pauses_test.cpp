#include "bridge/bridge_pauses.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("two nodes with one client id end each other's connections with growing pauses") {
  BridgePauses pauses;
  BridgeProtocol::End end;
  end.taken_over = true;
  end.proved = true;  // Messages went through meanwhile.
  for (const Milliseconds pause : {30'000ms, 60'000ms, 60'000ms}) {
    pauses.note_end(end, false);
    CHECK(pauses.next_pause(false) == pause);
  }
  end.taken_over = false;
  pauses.note_end(end, false);
  CHECK(pauses.next_pause(false) == 1'000ms);
  CHECK(pauses.next_pause(false) == 2'000ms);
  CHECK(pauses.next_pause(true) == 60'000ms);
}

TEST_CASE("a search dials 60 times without a pause, and then once in two seconds") {
  BridgePauses pauses;
  const Instant now{1'000};
  for (int i = 0; i < 60; ++i) CHECK(pauses.skip_pause(now));
  CHECK_FALSE(pauses.skip_pause(now + 1s));
  CHECK(pauses.skip_pause(now + 2s));
  CHECK_FALSE(pauses.skip_pause(now + 2s));
}

}  // namespace tandemq
