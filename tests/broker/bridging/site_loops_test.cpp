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
  loops.leaves(7, kHere, kNext, now);
  int rounds = 0;
  while (rounds < 1'000 && !loops.comes_back(7, kEdge, now, ring)) {
    loops.leaves(7, kEdge, kNext, now);
    now = now.plus_ms(300);
    ++rounds;
  }
  CHECK(rounds == 199);
  // From now on each one goes round once.
  loops.leaves(8, kHere, kNext, now);
  CHECK(loops.comes_back(8, kEdge, now.plus_ms(100), ring));
  CHECK_FALSE(loops.comes_back(9, kEdge, now, ring));  // Of the other side.
  loops.leaves(9, kEdge, kNext, now);
  CHECK(loops.comes_back(9, kEdge, now.plus_ms(100), ring));
  // Somebody has taken a bridge out of the ring.
  now = now.plus_s(700);
  loops.leaves(8, kHere, kNext, now);
  CHECK_FALSE(loops.comes_back(8, kEdge, now, ring));
}

TEST_CASE("a device that repeats its value for hours is no ring") {
  SiteLoops loops;
  RingEvidence ring;
  Instant now{1'000'000};
  for (int i = 0; i < 10'000; ++i) {
    REQUIRE_FALSE(loops.comes_back(7, kEdge, now, ring));
    loops.leaves(7, kEdge, kNext, now);
    if (i % 3 == 0) loops.leaves(8, kHere, kNext, now);
    now = now.plus_ms(1);
  }
}

TEST_CASE("devices at several sites that repeat one value are no ring") {
  SiteLoops loops;
  RingEvidence ring;
  Instant now{1'000'000};
  for (int i = 0; i < 2'000; ++i, now = now.plus_ms(30)) {
    if (i >= 1'000) loops.leaves(8, kHere, SessionId::none, now);
    for (const SessionId from : {kEdge, kNext}) {
      REQUIRE_FALSE(loops.comes_back(6, from, now, ring));  // It never leaves.
      REQUIRE_FALSE(loops.comes_back(7, from, now, ring));
      loops.leaves(7, from, from == kEdge ? kNext : kEdge, now);
      REQUIRE_FALSE(loops.comes_back(8, from, now, ring));
      loops.leaves(8, from, SessionId::none, now);
    }
  }
}

TEST_CASE("a device that looks like a ring loses messages for ten seconds, and once") {
  SiteLoops loops;
  RingEvidence ring;
  Instant now{1'000'000};
  loops.leaves(7, kHere, kNext, now);
  int dropped = 0;
  for (int i = 0; i < 10'000; ++i, now = now.plus_s(1)) {
    if (loops.comes_back(7, kEdge, now, ring)) {
      ++dropped;
    } else {
      loops.leaves(7, kEdge, kNext, now);
    }
  }
  CHECK(dropped <= 10);
}

}  // namespace tandemq
