#include "cli/restart.hpp"

#include <fmt/core.h>

namespace tandemq {

RestartStep restart_step(const Json& status) {
  const Json peer = part_of(status, "peer");
  if (peer.empty() || text_of(status, "role") != "primary") return RestartStep::restart;
  const Json verdict = part_of(part_of(status, "failover"), "verdict");
  if (verdict.value("may_switch", false)) return RestartStep::switchover;
  const bool needs_repair = text_of(verdict, "state") == "blocked";
  return peer.value("connected", false) && !needs_repair ? RestartStep::wait : RestartStep::keep;
}

std::string restart_refusal(const Json& status) {
  const Json verdict = part_of(part_of(status, "failover"), "verdict");
  const std::string why =
      verdict.contains("reason")
          ? fmt::format(": {}. {}", text_of(verdict, "reason"), text_of(verdict, "remedy"))
          : "";
  return fmt::format(
      "Not restarted: this node leads and the other one cannot take over{}. The old program goes "
      "on. Run 'tandemqctl restart' again when 'tandemqctl status' shows that the other node takes "
      "over.",
      why);
}

RestartLack restart_lack(const Json* status) {
  if (status == nullptr) return RestartLack::answer;
  const Json peer = part_of(*status, "peer");
  if (peer.empty() || peer.value("in_sync", false)) return RestartLack::nothing;
  return peer.value("connected", false) ? RestartLack::sync : RestartLack::other_node;
}

std::string sentence_of(RestartLack lack) {
  switch (lack) {
    case RestartLack::answer:
      return "Restarted, but the broker does not answer: 'journalctl -u tandemq' says why.";
    case RestartLack::other_node:
      return "Restarted, but the other node is not connected: run 'tandemqctl doctor' there.";
    case RestartLack::sync:
      return "Restarted, but the nodes are not in sync yet: 'tandemqctl wait --in-sync' waits "
             "for it.";
    case RestartLack::nothing:
      break;
  }
  return {};
}

}  // namespace tandemq
