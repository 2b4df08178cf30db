// bridge_session: what the State holds of a bridge: its settings and its session. Both are in the
// log, so a standby takes over with the bridges of the primary, whatever its own file says.
// Between two batches of the core thread.
#pragma once

#include "bridge/bridge_protocol.hpp"
#include "broker/step.hpp"
#include "core/primary.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

// In the order of their names. `cluster`: cluster.id.
std::vector<BridgeSettings> bridges_in_force(const State& state, const std::string& cluster);
// Reports a problem for each bridge that is not in force because its settings cannot be parsed.
void note_invalid_bridges(BrokerContext& context, Instant now);

bool are_in_force(const State& state, const std::vector<BridgeSettings>& wanted);  // And no others.
// What set_bridges() would change and lose, in lines for an operator. Empty: nothing.
std::vector<std::string> bridge_changes(const BrokerContext& context,
                                        const std::vector<BridgeSettings>& wanted);
// Puts these in force, and returns the changes. Other bridges are removed, but keep their queues.
std::vector<std::string> set_bridges(Step& step, const std::vector<BridgeSettings>& wanted);

// The session is opened if there is none. `entropy`: for the name of this site, if it has none yet.
BridgeSession bridge_session(Primary& primary, const BridgeSettings& settings, Instant now,
                             const std::array<std::uint8_t, 16>& entropy);

}  // namespace tandemq
