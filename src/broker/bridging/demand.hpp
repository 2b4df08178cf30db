// demand: which subscriptions of this broker a bridge repeats at the other site for its lines with
// `demand`: all but those of our own bridges, and those that another site has made on demand.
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
  std::string filter;  // The last one that was looked at in that session.
  bool done = false;
};
// The filters of the next page of subscriptions: about a millisecond.
std::vector<std::string> scan_demand(const State& state, DemandCursor& cursor);

}  // namespace tandemq
