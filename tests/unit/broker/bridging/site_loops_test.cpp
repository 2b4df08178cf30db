#include "broker/bridging/site_loops.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr auto kHere = static_cast<SessionId>(1);
constexpr auto kEdge = static_cast<SessionId>(2);
constexpr auto kNext = static_cast<SessionId>(3);

}  // namespace

TEST_CASE("one message that goes round is found, and ends") {
  SiteLoops loops;
  RingEvidence ring;
  Instant now{1'000'000};
  loops.record_departure(7, kHere, kNext, now);
  int rounds = 0;
  while (rounds < 1'000 && !loops.should_drop(7, kEdge, now, ring)) {
    loops.record_departure(7, kEdge, kNext, now);
    now += 300ms;
    ++rounds;
  }
  CHECK(rounds == 199);
  // From now on each one goes round once.
  loops.record_departure(8, kHere, kNext, now);
  CHECK(loops.should_drop(8, kEdge, now + 100ms, ring));
  CHECK_FALSE(loops.should_drop(9, kEdge, now, ring));  // Of the other side.
  loops.record_departure(9, kEdge, kNext, now);
  CHECK(loops.should_drop(9, kEdge, now + 100ms, ring));
  // Somebody has taken a bridge out of the ring.
  now += 700s;
  loops.record_departure(8, kHere, kNext, now);
  CHECK_FALSE(loops.should_drop(8, kEdge, now, ring));
}

TEST_CASE("a device that repeats its value for hours is no ring") {
  SiteLoops loops;
  RingEvidence ring;
  Instant now{1'000'000};
  for (int i = 0; i < 10'000; ++i) {
    REQUIRE_FALSE(loops.should_drop(7, kEdge, now, ring));
    loops.record_departure(7, kEdge, kNext, now);
    if (i % 3 == 0) loops.record_departure(8, kHere, kNext, now);
    now += 1ms;
  }
}

TEST_CASE("devices at several sites that repeat one value are no ring") {
  SiteLoops loops;
  RingEvidence ring;
  Instant now{1'000'000};
  for (int i = 0; i < 2'000; ++i, now += 30ms) {
    if (i >= 1'000) loops.record_departure(8, kHere, SessionId::none, now);
    for (const SessionId from : {kEdge, kNext}) {
      REQUIRE_FALSE(loops.should_drop(6, from, now, ring));  // It never leaves.
      REQUIRE_FALSE(loops.should_drop(7, from, now, ring));
      loops.record_departure(7, from, from == kEdge ? kNext : kEdge, now);
      REQUIRE_FALSE(loops.should_drop(8, from, now, ring));
      loops.record_departure(8, from, SessionId::none, now);
    }
  }
}

TEST_CASE("a device that looks like a ring loses messages for ten seconds, and once") {
  SiteLoops loops;
  RingEvidence ring;
  Instant now{1'000'000};
  loops.record_departure(7, kHere, kNext, now);
  int dropped = 0;
  for (int i = 0; i < 10'000; ++i, now += 1s) {
    if (loops.should_drop(7, kEdge, now, ring)) {
      ++dropped;
    } else {
      loops.record_departure(7, kEdge, kNext, now);
    }
  }
  CHECK(dropped <= 10);
}

}  // namespace tandemq
