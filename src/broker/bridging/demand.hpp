// Finds the local subscriptions that a bridge repeats at the other site for its `demand` rules.
// These are all subscriptions except those of our own bridges and those that another site has made
// on demand. Core thread.
#pragma once

#include "broker/step.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace tandemq {

// Passes a new subscription to Sites::demanded, if that is set.
void note_demand(const Step& step, SessionId session, const std::string& filter);

struct DemandCursor {
  std::size_t session = 0;
  std::string filter;  // The last filter that was scanned in that session.
  bool done = false;
};
// Returns the filters of the next page of subscriptions. A page takes about a millisecond.
std::vector<std::string> scan_demand(const State& state, DemandCursor& cursor);

}  // namespace tandemq
