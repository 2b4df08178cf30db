// PairController: the witness is suspended and resumed while the failover rules change.
#include "failover/pair_controller.hpp"

#include <utility>

namespace tandemq::failover {
namespace {

constexpr std::int64_t kAdoptAgain_ms = 1'000;

}  // namespace

NodeRules PairController::rules() const {
  NodeRules own = rules_of(config_.settings, file_.state().witness_suspended);
  own.has_witness = own.has_witness && !left_witness_;
  return own;
}

// A version that reports no rules is trusted to have the same, as it was before.
void PairController::take_rules(const Readiness& readiness) {
  peer_.rules = rules_in(readiness).value_or(rules());
}

Result<void> PairController::leave_witness() {
  if (!protocol_) return set_suspended(true);
  if (left_witness_) return {};
  const Role role = machine_.role();
  if ((role != Role::insync && role != Role::syncing) || witness_.offered || witness_.promotes)
    return failure("This node is not a standby that follows its primary.");
  if (auto written = set_suspended(true); !written) return written;
  left_witness_ = true;
  actions_.emplace_back(ReportRules{});
  return {};
}

// After a failed write, the next look tries again.
void PairController::follow_peer_rules() {
  const Role role = machine_.role();
  if (!peer_.rules || witness_.offered || witness_.promotes || witness_.releases) return;
  if (see_().disk == Disk::stalled) return;
  if (role == Role::syncing || role == Role::insync) {
    static_cast<void>(set_suspended(standby_suspends(rules(), *peer_.rules)));
  } else if (traits_of(role).may_hold_vip && primary_suspends(rules(), *peer_.rules)) {
    static_cast<void>(set_suspended(true));
  } else if (role == Role::solo && rules().has_witness && !uses_witness() &&
             peer_.rules->has_witness) {
    adopt_witness();
  }
}

// The record comes first, so a node that uses the witness always finds one. It lists only this
// node, which is true because no standby is admitted meanwhile.
void PairController::adopt_witness() {
  using Verdict = WitnessProtocol::Verdict;
  const bool has_asked = protocol_->want() != WitnessProtocol::Want::watch;
  if (has_asked && protocol_->verdict() == Verdict::done) {
    static_cast<void>(set_suspended(false));
  } else if (has_asked && protocol_->verdict() == Verdict::refused) {
    witness_.again_at = now().plus_ms(kAdoptAgain_ms);
    protocol_->watch();
  } else if (!has_asked && now() >= witness_.again_at) {
    protocol_->adopt(first_record(config_.us, file_.state().term_seen, config_.mode), peer_.node);
  }
}

Result<void> PairController::set_suspended(bool suspended) {
  if (file_.state().witness_suspended == suspended) return {};
  auto written =
      file_.change([suspended](NodeState& state) { state.witness_suspended = suspended; });
  if (!written) return written;
  actions_.emplace_back(ReportRules{});
  if (!protocol_) return {};
  log(suspended ? Severity::warning : Severity::info,
      suspended ? "witness: not in use until both nodes have witness.etcd"
                : "witness: in use, because both nodes have witness.etcd");
  machine_.use_witness(!suspended);
  protocol_->set_needs_record(!suspended);
  if (!suspended) return {};
  protocol_->watch();
  proof_.under_way = witness_.awaits_verdict = false;
  witness_.term.reset();
  if (std::exchange(witness_.admits, false)) act(Action::pair);
  return {};
}

}  // namespace tandemq::failover
