// bridge_session: reads and changes the settings and sessions of bridges in the State. Both are in
// the write-ahead log, so a standby takes over with the primary's bridges, whatever its own file
// says. Core thread, between two batches.
#pragma once

#include "bridge/bridge_protocol.hpp"
#include "broker/step.hpp"
#include "server/core/primary.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

// Returns the settings of the active bridges, sorted by name. `cluster` is cluster.id.
std::vector<BridgeSettings> bridges_in_force(const State& state, const std::string& cluster);
// Reports a problem for each bridge that is not in force because its settings cannot be parsed.
void note_invalid_bridges(BrokerContext& context, Instant now);

// Returns lines for the operator about the messages that set_bridges() would leave waiting here.
std::vector<std::string> bridge_losses(const BrokerContext& context,
                                       const std::vector<BridgeSettings>& wanted);
// Makes `wanted` the active bridges, and returns their bridge_losses(). Other bridges are removed,
// but keep their queues.
std::vector<std::string> set_bridges(Step& step, const std::vector<BridgeSettings>& wanted);

// Returns a snapshot of the bridge's local session, and creates the session if there is none.
// `entropy` is used to name this site if it has no name yet. Call it while the bridge is not
// connected: it also publishes that state.
BridgeSession bridge_session(Primary& primary, const BridgeSettings& settings, Instant now,
                             const std::array<std::uint8_t, 16>& entropy);

}  // namespace tandemq
