#include "bridge/bridge_caveats.hpp"

#include "base/fmt.hpp"
#include "bridge/bridge_topics.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>

namespace tandemq {

bool has_round_trip_topics(const std::vector<BridgeTopic>& rows) {
  const BridgeLineIndex incoming(rows, BridgeDirection::in);
  return std::ranges::any_of(rows, [&incoming](const BridgeTopic& row) {
    return goes_out(row) && incoming.overlaps(row.remote_prefix + row.filter);
  });
}

std::string_view protocol_name(mqtt::Version version) {
  if (version == mqtt::Version::v5) return "MQTT 5";
  return version == mqtt::Version::v311 ? "MQTT 3.1.1" : "MQTT 3.1";
}

std::vector<std::string> caveats_of(const BridgeSettings& settings, const SiteLimits& site) {
  const std::vector<BridgeTopic>& rows = settings.topics;
  const bool receives = std::ranges::any_of(rows, comes_in);
  std::vector<std::string> caveats;
  if (std::ranges::any_of(rows, [&site](const BridgeTopic& row) { return row.qos > site.qos_max; }))
    caveats.emplace_back(
        site.qos_max == 0
            ? "QoS 0 is the most that the other site or max_qos allows, so messages in flight are "
              "lost when the link fails."
            : "QoS 2 is carried as QoS 1, so a message can arrive twice when the link fails.");
  if (site.qos_max == 2 && site.lacks_bridge_flag &&
      std::ranges::count(rows, 2, &BridgeTopic::qos) > 0)
    caveats.emplace_back(
        "QoS 2 cannot be promised: some brokers with MQTT 3.1.1 deliver a message twice when the "
        "link fails.");
  if (!site.retains && std::ranges::any_of(rows, goes_out))
    caveats.emplace_back(
        "Retained messages go out as ordinary ones, so the other site does not keep them.");
  if (site.lacks_bridge_flag && receives)
    caveats.emplace_back(
        "Retained messages of the other site may arrive as ordinary ones, because MQTT 3.1.1 "
        "clears their flag. The bridge asks for those of 'in' lines again at each connection.");
  const auto is_both_with_qos0 = [](const BridgeTopic& row) {
    return row.direction == BridgeDirection::both && row.qos == 0;
  };
  if (std::ranges::any_of(rows, is_both_with_qos0))
    caveats.emplace_back(
        "Retained values that change at the other site while the link is down do not arrive by a "
        "'both' line with QoS 0. Give the line QoS 1.");
  if (settings.clean_session && receives) {
    caveats.emplace_back(
        "Session: with clean_session, messages that the other site gets while the link is down do "
        "not arrive.");
  } else if (site.session_expiry_s < settings.session_expiry_s && receives) {
    caveats.push_back(
        fmt::format("Session: the other site keeps it for only {} s. After a longer outage the "
                    "messages that waited there are lost.",
                    site.session_expiry_s));
  }
  if (site.hides_session) caveats.emplace_back(kHiddenSessionCaveat);
  if (site.lacks_bridge_flag && has_round_trip_topics(rows))
    caveats.emplace_back(
        "Echo: the other site may send our own messages back. They are recognised by topic and "
        "payload, so if an echo does not come, an equal message from there can be dropped in its "
        "place. After a failover or a restart here, echoes that were on their way arrive as second "
        "copies.");
  const auto subscribes_to_queue = [](const BridgeTopic& row) {
    return row.share.empty() &&
           ((goes_out(row) && (row.local_prefix + row.filter).starts_with(kQueuePrefix)) ||
            (comes_in(row) && (row.remote_prefix + row.filter).starts_with(kQueuePrefix)));
  };
  if (std::ranges::any_of(rows, subscribes_to_queue))
    caveats.emplace_back(
        "Topic lines take $queue/ literally. For a shared subscription, write $share/$queue/.");
  return caveats;
}

}  // namespace tandemq
