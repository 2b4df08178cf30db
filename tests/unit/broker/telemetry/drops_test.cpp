#include "broker/telemetry/drops.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("every drop is counted by its reason, and a bounded number waits to be checked") {
  Drops drops;
  drops.add(DropReason::expired, 1, "a", "t", SessionId::none);
  drops.add(DropReason::outbox_full, 5, "b", "t", SessionId::none);
  drops.add(DropReason::expired, 1, "c", "t", SessionId::none);
  CHECK(drops.count(DropReason::expired) == 2);
  CHECK(drops.count(DropReason::outbox_full) == 5);
  CHECK(drops.total() == 7);
  CHECK(drops.take_unchecked().size() == 3);
  CHECK(drops.take_unchecked().empty());
  for (std::size_t i = 0; i <= Drops::kUncheckedMax; ++i)
    drops.add(DropReason::purged, 1, "a", "t", SessionId::none);
  CHECK(drops.take_unchecked().size() == Drops::kUncheckedMax);
  CHECK(drops.count(DropReason::purged) == Drops::kUncheckedMax + 1);
}

TEST_CASE("every reason has a name of its own") {
  for (std::uint8_t i = 0; i < static_cast<std::uint8_t>(DropReason::count); ++i) {
    CHECK(name(static_cast<DropReason>(i)) != "unknown");
    for (std::uint8_t j = 0; j < i; ++j)
      CHECK(name(static_cast<DropReason>(i)) != name(static_cast<DropReason>(j)));
  }
}
