#include "ctl/restart.hpp"

namespace tandemq {

RestartStep restart_step(const Json& status) {
  const Json peer = part_of(status, "peer");
  if (peer.empty() || text_of(status, "role") != "primary") return RestartStep::restart;
  if (peer.value("in_sync", false)) return RestartStep::switchover;
  return peer.value("connected", false) ? RestartStep::wait : RestartStep::keep;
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
