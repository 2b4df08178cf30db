// bridge_session: what this broker holds of the session of one of its bridges, which is made if
// there is none. Between two batches of the core thread.
#pragma once

#include "bridge/bridge_dialogue.hpp"
#include "core/primary.hpp"

#include <array>
#include <cstdint>

namespace tandemq {

// `entropy`: for the name of this site, if it has none yet.
BridgeSession bridge_session(Primary& primary, const BridgeSettings& settings, Instant now,
                             const std::array<std::uint8_t, 16>& entropy);

}  // namespace tandemq
