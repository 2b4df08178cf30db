#include "failover/pair_controller.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::failover {
namespace {

constexpr Milliseconds kFenceRetryDelay = 500ms;
constexpr Milliseconds kRoleSettleTime = 1s;  // The virtual IP may still be moving for so long.

}  // namespace

PairController::PairController(Config config, NodeFile& file, std::function<PairView()> get_view)
    : config_(std::move(config)),
      file_(file),
      get_view_(std::move(get_view)),
      machine_(config_.settings),
      witness_(machine_, config_.us, config_.mode, config_.term_number) {
  machine_.use_witness(rules().uses_witness());
  if (!uses_witness()) witness_.suspend();
}

// Skips actions that have become obsolete since they were queued.
std::optional<PairAction> PairController::next() {
  while (!actions_.empty()) {
    PairAction action = std::move(actions_.front());
    actions_.pop_front();
    const bool leads = std::holds_alternative<BeginTerm>(action);
    if (leads && (ended_ || machine_.role() != Role::promoting)) continue;
    const Feed* const feed = get_view_().feed;
    const bool is_drained =
        feed != nullptr && feed->switchover_phase() == Switchover::Phase::drained;
    if (std::holds_alternative<OfferLead>(action) && !is_drained) continue;
    return action;
  }
  return std::nullopt;
}

void PairController::log(Severity severity, std::string text) {
  actions_.emplace_back(LogLine{severity, std::move(text)});
}

// ---------------------------------------------------------------- the role

void PairController::poll() {
  if (std::exchange(polling_, true)) return;
  // The proof uses this time too. With a later one, a pause within this call would count as
  // silence of the peer.
  const PairView view = get_view_();
  wake(view);
  if (!ended_) {
    watch_silence();
    follow_peer_rules();
    const Facts current = facts();
    const bool waits = machine_.role() == Role::reconciling && !file_.state().is_follower &&
                       is_online(current, settings(), view.now);
    waiting_since_ = waits ? std::min(waiting_since_, view.now) : Instant::never();
    if (view.feed != nullptr && hears_lone_primary(view)) yield();
    if (current.disk == Disk::sound && !lacks_reach(current, settings(), now())) offer_ = {};
    if (current.disk == Disk::stalled) disk_steady_at_ = now() + kSteadyTime;
    if (uses_witness()) on_witness_decision(witness_.take_decision(now()));
    while (const auto event = machine_.classify(facts(), now())) on_event(*event);
    decide_on_offer();
    offer_when_drained();
    ask_for_lead();
    if (!proof_.under_way && may_prove(machine_.role(), facts(), settings(), view.now)) prove();
    is_calm_ = stays_calm(machine_.role(), current, settings(), view.now + kCalmPollInterval) &&
               view.now - machine_.changes().back().at >= kRoleSettleTime && !view.stops &&
               view.blocker.empty();
  }
  ask_witness();
  polling_ = false;
}

// Records the times at which this node could not have heard its peer.
void PairController::wake(const PairView& view) {
  const Milliseconds gap = machine_.wake(view.now);
  if (gap >= settings().takeover_gap()) paused_until_ = view.now;
  if (file_.state().role != NodeState::Role::primary) paused_until_ = {};
  if (!view.carrier_gone_at.is_never()) carrier_missed_at_ = view.now;
  if (machine_.awake_since() == view.now && machine_.role() != Role::reconciling)
    paused_from_ = std::min(paused_from_, view.now - gap);
  if (has_listened(machine_.awake_since(), settings(), view.standby.last_frame_at))
    paused_from_ = Instant::never();
}

// Reports a near miss, unless this process was paused and so could not have received anything.
// After a calm poll, only a late poll can make the silence seem that long.
void PairController::watch_silence() {
  const Facts current = facts();
  const Milliseconds silence = current.contact_at - contact_at_;
  const bool awake = machine_.awake_since() <= contact_at_;
  if (std::exchange(followed_, current.eligibility.follows) && followed_ && awake && !is_calm_ &&
      silence >= settings().heartbeat_timeout / 2)
    actions_.emplace_back(NearMiss{silence});
  contact_at_ = current.contact_at;
}

void PairController::on_event(Event event) {
  execute(transition(event));
}

Action PairController::transition(Event event) {
  const Role before = machine_.role();
  const Action action = machine_.on_event(event, now());
  const Role role = machine_.role();
  if (role != before) {
    if (role == Role::promoting) {
      promoted_above_ = highest_term();
      forced_ = forced_ || event == Event::waited;
      peer_.rules.reset();
    }
    proof_.under_way = false;
    witness_.on_role_changed(before);
    log(Severity::info, fmt::format("failover: {} -> {} ({}): {}", name_of(before), name_of(role),
                                    name_of(event), rule_for(before, event).why));
    actions_.emplace_back(RoleChanged{machine_.changes().back()});
  }
  if (role == Role::stalled || role == Role::handover || role == Role::demoting)
    permitted_ = QuorumChange::none;
  return action;
}

void PairController::execute(Action action) {
  switch (action) {
    case Action::none:
    case Action::prove:     // poll() begins the proof when may_prove() allows it.
    case Action::offer:     // poll() sends the offer.
    case Action::take_vip:  // VirtualIp acts on RoleChanged.
      return;
    case Action::lead:
      actions_.emplace_back(BeginTerm{});
      return;
    case Action::pair:
      return uses_witness() ? witness_.admit(standby(), now()) : permit(QuorumChange::pair);
    case Action::go_alone:
      return permit(QuorumChange::alone);
    case Action::hand_over:
      return offer_if_better();
    case Action::step_down:
    case Action::step_aside:
      actions_.emplace_back(
          Restart{std::string(machine_.changes().back().why), action == Action::step_aside});
      return;
  }
}

void PairController::permit(QuorumChange change) {
  permitted_ = change;
  actions_.emplace_back(ApplyQuorumChange{});
}

// ---------------------------------------------------------------- the proof

void PairController::prove() {
  const Facts current = facts();
  const bool fences = needs_fence(machine_.role(), current, settings());
  // While a fence command runs, no new proof begins. The next one begins kFenceRetryDelay after the
  // command has ended.
  if (fences && (fence_.runs || now() < fence_.again_at)) return;
  if (uses_witness() && !witness_.may_prove(now())) return;
  proof_ = {proof_.number + 1, true};
  if (uses_witness()) return witness_.prove(facts());
  if (!fences) return on_proof(proof_.number, true, "the policy requires no further proof");
  fence_to_prove(proof_.number);
}

// If a fence command that the operator ordered still runs, the new one waits until it has ended.
void PairController::fence_to_prove(std::uint64_t proof) {
  if (fence_.runs) {
    fence_.next = proof;
    return;
  }
  log(Severity::warning, "failover: the fence command runs");
  run_fence(proof);
}

Result<void> PairController::fence() {
  if (ended_) return failure("This node is about to stop.");
  if (fence_.runs) return failure("The fence command is already running: see the log.");
  log(Severity::warning, "failover: the fence command runs, as the operator has ordered");
  run_fence(std::nullopt);
  return {};
}

void PairController::run_fence(std::optional<std::uint64_t> proof) {
  fence_ = {true, proof, std::nullopt, fence_.again_at};
  actions_.emplace_back(RunFence{});
}

void PairController::on_fence_ended(bool succeeded, const std::string& how) {
  const Fence ended = std::exchange(fence_, {false, {}, {}, now() + kFenceRetryDelay});
  if (ended.proof) on_proof(*ended.proof, succeeded, how);
  if (ended.next && proof_.under_way && *ended.next == proof_.number) fence_to_prove(*ended.next);
}

// If the proof fails, for example because the fence failed, a stalled primary keeps its role and
// tries again. Until then it holds its acknowledgements, which is safe.
void PairController::on_proof(std::uint64_t proof, bool holds, const std::string& how) {
  if (ended_ || proof != proof_.number || !proof_.under_way) return;
  proof_.under_way = false;
  if (!holds && machine_.role() == Role::stalled) return;
  log(Severity::info, fmt::format("failover: {}: {}{}", name_of(settings().policy),
                                  holds ? "allowed: " : "not allowed: ", how));
  on_event(holds ? Event::confirmed : Event::denied);
}

// ---------------------------------------------------------------- the witness

void PairController::ask_witness() {
  if (!has_witness()) return;
  const Facts current = facts();
  if (auto request = witness_.due(current, now()))
    actions_.emplace_back(AskWitness{std::move(*request)});
}

void PairController::on_witness_response(const WitnessOutcome& outcome) {
  if (auto line = witness_.on_response(outcome, now())) actions_.emplace_back(std::move(*line));
  poll();
}

void PairController::on_witness_decision(const WitnessRequests::Decision& decision) {
  switch (decision.purpose) {
    case Purpose::none:
      return;
    case Purpose::proof:
      if (decision.agrees && machine_.role() == Role::claiming && witness_.needs_fence())
        return fence_to_prove(proof_.number);
      return on_proof(proof_.number, decision.agrees, decision.why);
    case Purpose::replaced_proof:
      proof_.under_way = false;
      return;
    case Purpose::promotion:
      if (decision.agrees) return on_event(Event::promote);
      refusal_ = decision.why;
      return log(Severity::error, "failover: not promoted: " + refusal_);
    case Purpose::offer:
      if (decision.agrees) return accept_offer();
      actions_.emplace_back(DeclineOffer{"the witness: " + decision.why});
      return;
    case Purpose::admission:
      // The witness lists the standby first, then node.state notes it. After that the Feed notifies
      // the standby that it is in sync.
      return decision.agrees ? permit(QuorumChange::pair) : witness_.admit(standby(), now());
  }
}

void PairController::release() {
  if (uses_witness() && witness_.release()) ask_witness();
}

Result<void> PairController::establish() {
  if (!has_witness()) return failure(kWitnessNotSet);
  const auto partner = machine_.role() == Role::paired ? std::optional(standby()) : std::nullopt;
  return witness_.establish(facts().eligibility, partner).map([this] { ask_witness(); });
}

// ---------------------------------------------------------------- a term, and its end

Result<bool> PairController::record_quorum_change(QuorumChange change) {
  if (change == QuorumChange::none || change != permitted_) return false;
  const bool alone = change == QuorumChange::alone;
  const auto written = file_.change([alone](NodeState& state) {
    state.role = alone ? NodeState::Role::solo : NodeState::Role::primary;
  });
  if (!written) return tl::unexpected(written.error());
  permitted_ = QuorumChange::none;
  return true;
}

Result<void> record_lead(NodeFile& file, Term term) {
  return file.change([term](NodeState& state) {
    state.term_seen = term;
    state.role = NodeState::Role::solo;
    state.outdated = state.is_duplicate = false;
    if (state.damage == NodeState::Damage::refilled) state.damage = NodeState::Damage::none;
  });
}

Result<void> record_damage(NodeFile& file) {
  if (file.state().damage != NodeState::Damage::none) return {};
  return file.change([](NodeState& state) { state.damage = NodeState::Damage::found; });
}

Term PairController::highest_term() const {
  return std::max({file_.state().term_seen, get_view_().end.term, peer_.term});
}

Term PairController::new_term() const {
  return witness_.claimed_term().value_or(next_term(highest_term(), config_.term_number, forced_));
}

Result<Term> PairController::begin_term() {
  const Term term = new_term();
  acknowledged_ = std::min(acknowledged_, get_view_().end.lsn);
  if (auto written = record_lead(file_, term); !written) return tl::unexpected(written.error());
  return term;
}

void PairController::on_term_begun(const Result<void>& done) {
  forced_ = false;
  // Incomplete data count as complete only once the first record of the term sets this log apart.
  const Result<void> noted = !done ? done : file_.change([](NodeState& state) {
    if (state.damage == NodeState::Damage::incomplete) state.damage = NodeState::Damage::none;
    state.needed_end = {};
  });
  if (!noted) {
    log(Severity::error, noted.error().text);
    return on_event(Event::failed);
  }
  if (uses_witness()) witness_.hold();
  poll();
}

// If the standby may have taken over, node.state keeps the role, so that this node leads again if
// the standby did not lead. A standby may begin a term and die before it leads in it. With a
// witness, the role only tells that the end of the log was never acknowledged.
bool PairController::end_run(bool aside) {
  if (std::exchange(ended_, true)) return false;
  const Feed* const feed = get_view_().feed;
  if (feed == nullptr) return true;
  const bool was_paired = file_.state().role == NodeState::Role::primary;
  const bool may_lead_again = feed->switchover_phase() == Switchover::Phase::offered ||
                              (was_paired && (machine_.is_superseded() || uses_witness()));
  ends_as_standby_ = demotes_ || !(aside || may_lead_again);
  write_last_role();
  return true;
}

// If the write fails, the peer's response decides whether the next run leads.
void PairController::write_last_role() {
  if (!ends_as_standby_) return;
  static_cast<void>(file_.change([](NodeState& state) { state.role = NodeState::Role::standby; }));
}

// ---------------------------------------------------------------- the operator

PromotionBlocker PairController::promotion_blocker() const {
  return operator_promotion_blocker(facts(), settings(), now());
}

Result<void> PairController::promote(bool forced) {
  if (rule_for(machine_.role(), Event::promote).action != Action::lead ||
      witness_.open_claim() == Purpose::offer)
    return failure("This node is about to change its role: ask again.");
  refusal_.clear();
  forced_ = forced;
  if (!uses_witness()) {
    on_event(Event::promote);
    return {};
  }
  witness_.promote(facts(), forced);
  poll();
  return {};
}

Result<void> PairController::demote(bool handing) {
  demotes_ = handing;
  if (handing) return {};
  const auto written =
      file_.change([](NodeState& state) { state.role = NodeState::Role::standby; });
  if (written) on_event(Event::demote);
  return written;
}

Result<void> PairController::give_up_lead() {
  return file_.change([](NodeState& state) {
    state.role = NodeState::Role::standby;
    state.outdated = true;
  });
}

}  // namespace tandemq::failover
