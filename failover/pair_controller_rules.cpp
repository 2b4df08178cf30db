// PairController: the witness is suspended and resumed while the failover rules change.
#include "failover/pair_controller.hpp"

#include <utility>

namespace tandemq::failover {

NodeRules PairController::rules() const {
  NodeRules own = rules_of(config_.settings, file_.state().witness_suspended);
  own.has_witness = own.has_witness && !left_witness_;
  return own;
}

// A version that reports no rules is assumed to have the same ones.
void PairController::on_peer_rules(const Readiness& readiness) {
  peer_.rules = readiness.rules.value_or(rules());
  // A standby that declined the lead may accept it now.
  if (std::exchange(peer_.blocker, readiness.blocker) != readiness.blocker) offer_ = {};
}

Result<void> PairController::leave_witness() {
  if (!has_witness()) return set_suspended(true);
  if (left_witness_) return {};
  const Role role = machine_.role();
  if ((role != Role::insync && role != Role::syncing) || witness_.open_claim() != Purpose::none)
    return failure("This node is not a standby that is connected to its primary.");
  if (auto written = set_suspended(true); !written) return written;
  left_witness_ = true;
  actions_.emplace_back(ReportRules{});
  return {};
}

// After a failed write, the next poll tries again.
void PairController::follow_peer_rules() {
  const Role role = machine_.role();
  if (!peer_.rules || witness_.is_busy()) return;
  if (get_view_().disk == Disk::stalled) return;
  if (role == Role::syncing || role == Role::insync) {
    static_cast<void>(set_suspended(standby_suspends(rules(), *peer_.rules)));
  } else if (traits_of(role).may_hold_vip && primary_suspends(rules(), *peer_.rules)) {
    static_cast<void>(set_suspended(true));
  } else if (role == Role::solo && rules().has_witness && !uses_witness() &&
             peer_.rules->has_witness) {
    if (witness_.adopt(file_.state().term_seen, peer_.node, now()))
      static_cast<void>(set_suspended(false));
  }
}

Result<void> PairController::set_suspended(bool suspended) {
  if (file_.state().witness_suspended == suspended) return {};
  auto written =
      file_.change([suspended](NodeState& state) { state.witness_suspended = suspended; });
  if (!written) return written;
  actions_.emplace_back(ReportRules{});
  if (!has_witness()) return {};
  log(suspended ? Severity::warning : Severity::info,
      suspended ? "witness: not in use until both nodes have a witness"
                : "witness: in use, because both nodes have a witness");
  machine_.use_witness(!suspended);
  if (suspended) {
    proof_.under_way = false;
    if (witness_.suspend()) permit(QuorumChange::pair);
  } else {
    witness_.resume();
  }
  return {};
}

}  // namespace tandemq::failover
