// Lists the delivery guarantees that a bridge cannot give with a particular remote broker, for
// `bridge test` and `bridge show`. Pure functions; any thread.
#pragma once

#include "bridge/bridge_protocol.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::string_view kHiddenSessionCaveat =
    "Session: the other site never says that it has kept the session, so a lost one is not "
    "noticed. If a restart there loses retained messages, the bridge does not send them again.";

std::string_view protocol_name(mqtt::Version version);  // Returns a name such as "MQTT 3.1.1".

// Returns whether a message sent by an outgoing topic line can match an incoming one.
bool has_round_trip_topics(const std::vector<BridgeTopic>& rows);

// Returns a warning per limitation, beginning with "QoS", "Retained", "Session", "Echo" or "Topic".
std::vector<std::string> caveats_of(const BridgeSettings& settings, const SiteLimits& site);

}  // namespace tandemq
