// WantedState is the state that `tandemqctl wait` waits for. Pure.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <string>
#include <string_view>

namespace tandemq {

struct WantedState {
  std::string role;  // A value of `role` or `failover.role` in the status; empty for any.
  bool in_sync = false;
};

// Returns whether `status` shows the wanted state.
bool meets(const Json& status, const WantedState& wanted);
// Describes the wanted state for a message, such as "primary in sync".
std::string name_of(const WantedState& wanted);
// Returns the record that `wait` prints: node, role, failover and in_sync.
Json state_of(const Json& status);

// Parses "500ms", "30s", "5m", "2h" or a number of seconds. Fails for more than a day.
Result<Milliseconds> parse_duration(std::string_view text);

// Returns whether the probes have found a blocked client port on either node.
bool has_blocked_port(const Json& status);

}  // namespace tandemq
