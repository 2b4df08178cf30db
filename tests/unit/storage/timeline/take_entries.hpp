// Returns the entries of a Recorder as objects, for tests.
#pragma once

#include "storage/timeline/recorder.hpp"

#include <vector>

namespace tandemq::timeline {

inline std::vector<Entry> take_entries(Recorder& recorder) {
  EntryQueue queue;
  recorder.move_to([&](Kind) -> EntryQueue& { return queue; }, 0ms);
  std::vector<Entry> entries;
  for (std::size_t i = 0; i < queue.size(); ++i) entries.push_back(queue[i]);
  return entries;
}

}  // namespace tandemq::timeline
