#include "admin/monitoring/health.hpp"

#include "base/fmt.hpp"

#include <string>

namespace tandemq {
namespace {

std::string describe_primary(const NodeStatus& status) {
  if (!status.pair) return "This node serves the clients; it has no peer.";
  const failover::Verdict& verdict = status.pair->failover.verdict;
  if (verdict.is_standby_fit()) return "This node serves the clients; its standby is in sync.";
  return fmt::format("This node serves the clients; its standby could not take over: {}.",
                     verdict.text());
}

std::string describe_memory(const NodeStatus& status) {
  if (status.memory_pressure == "publishers")
    return " Memory is short: the broker does not read from the clients that publish most.";
  if (status.memory_pressure == "connections") return " Memory is short: new clients are refused.";
  return {};
}

std::string describe_vip_problem(const NodeStatus& status) {
  if (!status.pair || status.pair->vip_report.fault != failover::VipReport::Fault::check_fails)
    return {};
  return fmt::format(" It cannot tell where the virtual IP leads: {}.",
                     status.pair->vip_report.problem);
}

bool is_ready_standby(const PairStatus& pair) {
  return pair.failover.verdict.state >= failover::Verdict::State::firewalled ||
         pair.blocked_only_by_api;
}

bool relay_fails(const PairStatus& pair) {
  return pair.relay && !pair.relay->problem.empty();
}

std::string describe_standby(const PairStatus& pair) {
  const failover::Verdict& verdict = pair.failover.verdict;
  if (is_ready_standby(pair) && relay_fails(pair))
    return fmt::format("This standby is in sync, but cannot pass clients on to the primary: {}.",
                       pair.relay->problem);
  if (verdict.is_standby_fit()) return "This node is the standby and is in sync.";
  if (verdict.state == failover::Verdict::State::firewalled)
    return fmt::format("This node is the standby and is in sync, but {}.", verdict.reason);
  if (pair.blocked_only_by_api)
    return "This node is the standby and is in sync, but cannot take over while the Kubernetes API "
           "is away.";
  if (!pair.failover.waiting_for.empty()) return pair.failover.waiting_for;
  if (pair.replication.phase == "no primary")
    return "Neither node is the primary: see 'tandemqctl status' on both.";
  return fmt::format("This node could not take over: {}.", verdict.text());
}

}  // namespace

HealthReport health_of(const Result<NodeStatus>& status, bool stopping) {
  if (!status) return {false, false, false, "unknown", status.error().text};
  HealthReport health{true, false, false, status->leads ? "primary" : "standby", {}};
  if (status->disk_stalled_for > 0ms) {
    health.reason = "The disk of this node is stalled, so it cannot store messages.";
  } else if (stopping) {
    health.reason = "This node is stopping.";
  } else if (status->pair && !status->pair->other_primary.empty()) {
    health.primary = status->leads;  // A load balancer must not cut off the clients of this site.
    health.reason = fmt::format(
        "Two sites have a primary: clients here do not see the messages of those of {}.",
        status->pair->other_primary);
  } else if (status->leads && status->pair && !status->pair->failover.verdict.unreachable.empty()) {
    health.primary = true;  // A keepalived that tracks this must be able to add the address.
    health.reason = "This node is the primary, but clients cannot reach it: " +
                    status->pair->failover.verdict.unreachable;
  } else if (status->leads && status->pair && status->pair->service &&
             !status->pair->service->confirmed) {
    health.primary = true;  // The verdict follows if this lasts.
    health.reason = fmt::format("This node is the primary, but clients may not reach it yet: {}.",
                                status->pair->service->problem);
  } else if (status->leads) {
    health.ready = health.primary = true;
    health.reason =
        describe_primary(*status) + describe_memory(*status) + describe_vip_problem(*status);
  } else if (status->pair) {
    health.ready = is_ready_standby(*status->pair) && !relay_fails(*status->pair);
    health.reason = describe_standby(*status->pair);
  }
  return health;
}

}  // namespace tandemq
