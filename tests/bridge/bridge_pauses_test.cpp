#include "bridge/bridge_pauses.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("two nodes with one client id end each other's connections with growing pauses") {
  BridgePauses pauses;
  BridgeProtocol::End end;
  end.taken_over = true;
  end.proved = true;  // Messages went through meanwhile.
  for (const std::int64_t pause_ms : {30'000, 60'000, 60'000}) {
    pauses.note_end(end, false);
    CHECK(pauses.next_ms(false) == pause_ms);
  }
  end.taken_over = false;
  pauses.note_end(end, false);
  CHECK(pauses.next_ms(false) == 1'000);
  CHECK(pauses.next_ms(false) == 2'000);
  CHECK(pauses.next_ms(true) == 60'000);
}

TEST_CASE("a search dials 60 times without a pause, and then once in two seconds") {
  BridgePauses pauses;
  const Instant now{1'000};
  for (int i = 0; i < 60; ++i) CHECK(pauses.skip_pause(now));
  CHECK_FALSE(pauses.skip_pause(now.plus_s(1)));
  CHECK(pauses.skip_pause(now.plus_s(2)));
  CHECK_FALSE(pauses.skip_pause(now.plus_s(2)));
}

}  // namespace tandemq
