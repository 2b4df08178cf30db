#include "cli/restart.hpp"

#include "base/fmt.hpp"
#include "cli/wanted_state.hpp"

namespace tandemq {

RestartStep restart_step(const Json& status, bool force) {
  const Json peer = part_of(status, "peer");
  if (peer.empty() || text_of(status, "role") != "primary") return RestartStep::restart;
  const Json verdict = part_of(part_of(status, "failover"), "verdict");
  if (verdict.value("may_switch", false)) return RestartStep::switchover;
  if (force && has_blocked_port(status) && peer.value("in_sync", false))
    return RestartStep::switchover;
  const bool needs_repair = text_of(verdict, "state") == "blocked";
  return peer.value("connected", false) && !needs_repair ? RestartStep::wait : RestartStep::blocked;
}

std::string restart_refusal(const Json& status) {
  const Json verdict = part_of(part_of(status, "failover"), "verdict");
  const std::string reason =
      verdict.contains("reason")
          ? fmt::format(": {}. {}", text_of(verdict, "reason"), text_of(verdict, "remedy"))
          : "";
  return fmt::format(
      "Not restarted: this node is the primary and the other one cannot take over{}. The broker "
      "keeps running. Run 'tandemqctl restart' again when 'tandemqctl status' shows that the other "
      "node can take over.",
      reason);
}

RestartProblem restart_problem(const Json* status) {
  if (status == nullptr) return RestartProblem::no_response;
  const Json peer = part_of(*status, "peer");
  if (peer.empty() || peer.value("in_sync", false)) return RestartProblem::none;
  return peer.value("connected", false) ? RestartProblem::not_in_sync
                                        : RestartProblem::peer_disconnected;
}

std::string restart_problem_text(RestartProblem problem) {
  switch (problem) {
    case RestartProblem::no_response:
      return "Restarted, but the broker does not respond: 'journalctl -u tandemq' says why.";
    case RestartProblem::peer_disconnected:
      return "Restarted, but the other node is not connected: run 'tandemqctl doctor' there.";
    case RestartProblem::not_in_sync:
      return "Restarted, but the nodes are not in sync yet: 'tandemqctl wait --in-sync' waits "
             "for it.";
    case RestartProblem::none:
      break;
  }
  return {};
}

}  // namespace tandemq
