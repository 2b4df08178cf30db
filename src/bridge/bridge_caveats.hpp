// The promises of a bridge that its other site cannot keep, for `bridge test` and `bridge show`.
// Pure functions.
#pragma once

#include "bridge/bridge_protocol.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::string_view kHiddenSessionCaveat =
    "Session: the other site never says that it has kept the session, so a lost one is not "
    "noticed. If a restart there loses retained messages, the bridge does not send them again.";

std::string_view protocol_name(mqtt::Version version);  // "MQTT 3.1.1"

// Returns true if a message that goes out by one of these lines matches one that comes in.
bool has_round_trip_topics(const std::vector<BridgeTopic>& rows);

// Each sentence begins with its subject: "QoS", "Retained", "Session" or "Echo".
std::vector<std::string> caveats_of(const BridgeSettings& settings, const SiteLimits& site);

}  // namespace tandemq
