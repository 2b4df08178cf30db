// Finds the local subscriptions that a bridge repeats at the other site for its `demand` rules.
// These are all subscriptions except those of our own bridges and those that another site has made
// on demand. Core thread.
#pragma once

#include "broker/step.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace tandemq {

// Calls the callback Sites::demanded with the filter of a new subscription, if the callback is set
// and bridges must repeat that subscription at the other site.
void note_demand(const Step& step, SessionId session, const std::string& filter);

struct DemandCursor {
  std::size_t session = 0;
  std::string filter;  // The last filter that was scanned in that session.
  bool done = false;
};
// Returns the next page of local subscription filters that bridges must repeat at the other site,
// and sets `cursor.done` after the last. A page takes about a millisecond.
std::vector<std::string> scan_demand(const State& state, DemandCursor& cursor);

}  // namespace tandemq
