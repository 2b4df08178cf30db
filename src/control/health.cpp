#include "control/health.hpp"

#include <string>

namespace tandemq {
namespace {

std::string about_primary(const NodeStatus& status) {
  if (!status.pair) return "It serves the clients; it has no peer.";
  if (status.pair->peer.connected && !status.pair->peer.obstacle.empty())
    return "It serves the clients, its standby could not take over.";
  if (status.pair->peer.in_sync) return "It serves the clients, its standby is in sync.";
  if (status.pair->peer.connected) return "It serves the clients, a standby is joining it.";
  return "It serves the clients, no standby is connected.";
}

std::string about_memory(const NodeStatus& status) {
  if (status.memory_pressure == "publishers")
    return " Memory is short: the broker does not read from the clients that publish most.";
  if (status.memory_pressure == "connections") return " Memory is short: new clients are refused.";
  return {};
}

std::string about_standby(const PairStatus& pair) {
  if (!pair.failover.obstacle.empty()) return "It could not take over: " + pair.failover.obstacle;
  if (pair.replication.outdated)
    return "The primary went on without it: it may lack acknowledged messages.";
  const std::string_view phase = pair.replication.phase;
  if (phase == "image") return "It receives a full sync.";
  if (phase == "nobody leads") return "Neither node leads: see 'tandemqctl status' on both.";
  if (phase != "following") return "It has no connection to a primary.";
  if (!pair.peer.in_sync) return "It catches up with the primary.";
  return "It follows the primary and is in sync.";
}

}  // namespace

HealthReport health_of(const Result<NodeStatus>& status, bool stopping) {
  if (!status) return {false, false, false, "unknown", status.error().text};
  HealthReport health{true, false, false, status->leads ? "primary" : "standby", {}};
  if (status->disk_stalled_ms > 0) {
    health.why = "Its disk is stalled, so it cannot store messages.";
  } else if (stopping) {
    health.why = "It is stopping.";
  } else if (status->leads && status->pair && !status->pair->failover.unreachable.empty()) {
    health.primary = true;  // A keepalived that tracks this must be able to add the address.
    health.why = "It leads, but clients cannot reach it: " + status->pair->failover.unreachable;
  } else if (status->leads) {
    health.ready = health.primary = true;
    health.why = about_primary(*status) + about_memory(*status);
  } else if (status->pair) {
    const PairStatus& pair = *status->pair;
    health.ready = pair.replication.phase == "following" && pair.peer.in_sync &&
                   !pair.replication.outdated && pair.failover.obstacle.empty();
    health.why = about_standby(pair);
  }
  return health;
}

}  // namespace tandemq
