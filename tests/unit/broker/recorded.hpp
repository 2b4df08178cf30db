// Reads the timeline entries that the broker of a Fixture has recorded, without taking them.
#pragma once

#include "storage/timeline/recorder.hpp"
#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/storage/timeline/take_entries.hpp"

#include <vector>

namespace tandemq {

// Returns the entries of the given kinds, oldest first.
template <class... Kinds>
std::vector<timeline::Entry> recorded(Fixture& fixture, Kinds... kinds) {
  timeline::Recorder copy = fixture.context().telemetry.notes.recorder;
  std::vector<timeline::Entry> entries;
  for (const timeline::Entry& entry : take_entries(copy))
    if (((entry.kind == kinds) || ...)) entries.push_back(entry);
  return entries;
}

}  // namespace tandemq
