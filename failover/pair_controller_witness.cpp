// PairController: what it asks the witness, and what it makes of the answers.
#include "failover/pair_controller.hpp"

#include <utility>

namespace tandemq::failover {
namespace {

constexpr std::int64_t kAskAgain_ms = 200;

}  // namespace

void PairController::ask_witness() {
  if (!protocol_) return;
  const Facts seen = facts();
  protocol_->set_urgent(uses_witness() && misses_peer(machine_.role(), seen, settings(), now()));
  protocol_->set_seen(seen.standing.term_seen);
  if (auto request = protocol_->due(now())) actions_.emplace_back(AskWitness{std::move(*request)});
}

void PairController::witness_answered(const WitnessOutcome& outcome) {
  protocol_->take(outcome, now());
  const auto* unknown = std::get_if<WitnessUnknown>(&outcome);
  tell_trouble(unknown == nullptr || unknown->full);
  look();
}

void PairController::begin_claim(bool forced) {
  const Facts seen = facts();
  WitnessProtocol::Claim claim = claim_of(*protocol_, seen.standing, config_.term_number);
  claim.forced = forced;
  claim.peer_dead = seen.refused || seen.witness.released || seen.witness.own;
  witness_.term = claim.term;
  // The claim itself changes that.
  witness_.fences = needs_fence(machine_.role(), seen, settings());
  protocol_->claim(claim);
}

void PairController::take_verdict() {
  if (!uses_witness() || witness_.releases) return;
  if (protocol_->verdict() == WitnessProtocol::Verdict::pending) return;
  if (witness_.promotes) return end_promotion();
  if (witness_.offered) return end_offer();
  if (witness_.admits) return end_admission();
  if (!std::exchange(witness_.awaits_verdict, false)) return;
  using Want = WitnessProtocol::Want;
  if (protocol_->want() != Want::claim && protocol_->want() != Want::alone) {
    proof_.under_way = false;  // The operator has wished for something else meanwhile.
    return;
  }
  const bool agrees = protocol_->verdict() == WitnessProtocol::Verdict::done;
  if (!agrees) witness_.again_at = now().plus_ms(kAskAgain_ms);
  if (agrees && machine_.role() == Role::claiming && witness_.fences)
    return fence_to_prove(proof_.number);
  proven(proof_.number, agrees, agrees ? "the witness agrees" : protocol_->why());
}

void PairController::end_promotion() {
  witness_.promotes = false;
  const bool asked = protocol_->want() == WitnessProtocol::Want::claim;
  if (asked && protocol_->verdict() == WitnessProtocol::Verdict::done) return take(Event::promote);
  witness_.refusal = asked ? protocol_->why() : "something else was asked of it meanwhile";
  log(Severity::error, "failover: not promoted: " + witness_.refusal);
  protocol_->watch();
}

// A refusal is final: nothing was claimed, and no request under way can still claim the lead.
void PairController::end_offer() {
  witness_.offered = false;
  const bool asked = protocol_->want() == WitnessProtocol::Want::claim;
  if (asked && protocol_->verdict() == WitnessProtocol::Verdict::done) return accept_offer();
  actions_.emplace_back(DeclineOffer{"the witness: " + protocol_->why()});
  protocol_->watch();
}

// The witness lists the standby first, then node.state notes it. After that the Feed notifies the
// standby that it is in sync.
void PairController::end_admission() {
  const bool asked = protocol_->want() == WitnessProtocol::Want::admit;
  if (asked && protocol_->verdict() == WitnessProtocol::Verdict::done) {
    witness_.admits = false;
    permitted_ = QuorumChange::pair;
    actions_.emplace_back(GrantWish{});
  } else if (now() >= witness_.again_at) {
    witness_.again_at = now().plus_ms(kAskAgain_ms);
    protocol_->admit(standby(), now());
  }
}

void PairController::release() {
  if (!uses_witness() || protocol_->renewed_at().ms == 0 || std::exchange(witness_.releases, true))
    return;
  protocol_->release();
  ask_witness();
}

bool PairController::has_released() const {
  return !witness_.releases || protocol_->verdict() != WitnessProtocol::Verdict::pending;
}

Result<void> PairController::establish() {
  if (!protocol_) return failure("There is no witness: witness.etcd is not set.");
  if (!uses_witness())
    return failure(
        "The primary writes the record by itself as soon as both nodes have witness.etcd.");
  if (!protocol_->knows())
    return failure("The witness has not answered yet: " + protocol_->trouble());
  if (protocol_->entry().record)
    return failure("The witness has a record of this cluster; 'tandemqctl witness show' shows it.");
  const Facts seen = facts();
  if (seen.standing.follows) return failure("A primary is connected: do this there.");
  const Role role = machine_.role();
  WitnessRecord record =
      first_record(config_.us, traits_of(role).leads ? protocol_->ours() : seen.standing.term_seen,
                   config_.mode);
  if (role == Role::paired && !witness_.admits) record.insync.push_back(standby());
  protocol_->establish(record);
  ask_witness();
  return {};
}

// Logs when trouble begins or ends, and when a witness that is in trouble stops or starts to
// answer.
void PairController::tell_trouble(bool answered) {
  const std::string& trouble = protocol_->concern();
  const bool complained = std::exchange(witness_.complained, !trouble.empty());
  const bool answered_before = std::exchange(witness_.answered, answered);
  if (complained == !trouble.empty() && (trouble.empty() || answered == answered_before)) return;
  if (trouble.empty()) {
    log(Severity::info, "witness: it answers");
  } else {
    log(Severity::warning, "witness: " + trouble);
  }
}

}  // namespace tandemq::failover
