#include "access/key_schedule.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("keys are fetched every minute, after 5 s if needed, and at once from a new provider") {
  const Instant began{1'700'000'000'000};
  for (const bool is_requested : {false, true}) {
    const KeySchedule schedule{"one", began, is_requested};
    for (const bool has_missed : {false, true}) {
      const Instant missed_at = has_missed ? began : Instant{};
      const Milliseconds pause{is_requested || has_missed ? 5'000 : 60'000};
      CHECK_FALSE(schedule.is_due("one", missed_at, began + (pause - 1ms)));
      CHECK(schedule.is_due("one", missed_at, began + pause));
      CHECK(schedule.is_due("two", missed_at, began));
    }
  }
}
