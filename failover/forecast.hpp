// forecast: describes for the operator what would happen to clients if the peer died now. It uses
// the same criteria as classify() and changes nothing. Pure values; any thread.
#pragma once

#include "base/time.hpp"
#include "failover/machine.hpp"

#include <string>

namespace tandemq::failover {

struct Forecast {
  bool serves = false;  // This node would serve them, and no operator has to do anything.
  std::string text;     // What this node would do: "takes over at once if ...".
};

// What a node without a primary lacks, and which command decides: a sentence; empty if it does not
// wait.
std::string wait_reason(Role role, const Facts& facts, const Settings& settings, Instant now);

// How long a standby in sync waits before it takes over from a machine that has died.
Milliseconds takeover_time(const Facts& facts, const Settings& settings);

Forecast forecast_of(Role role, const Facts& facts, const Settings& settings, Instant now);

}  // namespace tandemq::failover
