// forecast: describes for the operator what would happen to clients if the peer died now. It uses
// the same criteria as classify() and changes nothing. Pure values; any thread.
#pragma once

#include "base/time.hpp"
#include "failover/machine.hpp"

#include <string>

namespace tandemq::failover {

struct Forecast {
  bool serves = false;  // This node would serve the clients without an operator's help.
  std::string text;     // The predicted behaviour: "takes over at once if ...".
};

// Returns a message that says why this node is waiting without a primary, and which command
// resolves that. Returns an empty string if the node is not waiting.
std::string wait_reason(Role role, const Facts& facts, const Settings& settings, Instant now);

// Returns how long an in-sync standby waits before it takes over from a dead machine.
Milliseconds takeover_time(const Facts& facts, const Settings& settings);

// Predicts what this node would do if its peer died now.
Forecast forecast_of(Role role, const Facts& facts, const Settings& settings, Instant now);

}  // namespace tandemq::failover
