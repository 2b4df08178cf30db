#include "failover/pair_controller.hpp"

#include "base/fmt.hpp"
#include "failover/yielding.hpp"

#include <algorithm>
#include <array>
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

void PairController::log(LogLevel severity, std::string text) {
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
  // The gap may include an idle time before the pause, so the standby's promise decides.
  if (gap >= settings().takeover_gap() && view.feed != nullptr &&
      view.now - view.feed->status(view.now).promised_at >= settings().heartbeat_timeout)
    paused_until_ = view.now;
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
    log(LogLevel::info, fmt::format("failover: {} -> {} ({}): {}", name_of(before), name_of(role),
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
  log(LogLevel::warn, "failover: the fence command runs");
  run_fence(proof);
}

Result<void> PairController::fence() {
  if (ended_) return failure("This node is about to stop.");
  if (fence_.runs) return failure("The fence command is already running: see the log.");
  log(LogLevel::warn, "failover: the fence command runs, as the operator has ordered");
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
  log(LogLevel::info, fmt::format("failover: {}: {}{}", name_of(settings().policy),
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
      return log(LogLevel::error, "failover: not promoted: " + refusal_);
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
  TRY(written, record_lead(file_, term));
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
    log(LogLevel::error, noted.error().text);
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

// ---------------------------------------------------------------- planned handovers
// Planned handovers of the lead to the standby.

namespace {

// A standby that declined has just started, or clients do not reach it either, for example because
// the gateway itself is down. Clients wait for some milliseconds at each offer, so the pauses
// double.
constexpr Milliseconds kOfferPauseMin = 500ms;
constexpr Milliseconds kOfferPauseMax = 30s;
// The keepalived of the primary may have started at the same time: it takes the address in 0.2 s.
constexpr Milliseconds kPeerKeepalivedDelay = 2s;

}  // namespace

// ---------------------------------------------------------------- the primary

Result<void> PairController::hand_over(std::string reach) {
  const PairView view = get_view_();
  if (view.stops || view.feed == nullptr) return failure("This node is about to stop.");
  const WitnessFacts witness = facts().witness;
  // A node that clients do not reach may not reach the witness either, but its standby may.
  // Clients pause while an offer is out, and a primary with a low or damaged disk still serves
  // them.
  const bool can_wait =
      reach.empty() || reach == kDiskLow || (reach == kDiskFailed && view.disk == Disk::damaged);
  if (can_wait && uses_witness() && !witness.responds)
    return failure("The witness does not respond, and without it the standby could not take over.");
  if (witness.full)
    return failure(
        "The witness accepts no writes, so this node could not get back in sync afterwards.");
  if (!view.feed->switchover().is_under_way()) reach_ = std::move(reach);
  return {};
}

void PairController::offer_if_better() {
  const Facts current = facts();
  if (std::exchange(offer_.disk, current.disk) < current.disk) offer_.pause = 0ms;
  offer_.reach = reach_of(current, settings(), now());
  offer_.pause = std::clamp(2 * offer_.pause, kOfferPauseMin, kOfferPauseMax);
  offer_.again_at = now() + offer_.pause;
  if (current.disk != Disk::sound) {
    constexpr std::array kStates = {"sound", "nearly full", "damaged", "stalled"};
    log(LogLevel::warn, fmt::format("failover: the disk of this node is {}: the standby takes "
                                    "over if its own disk is sound",
                                    kStates[static_cast<std::size_t>(current.disk)]));
    actions_.emplace_back(
        BeginHandover{std::string(current.disk == Disk::low ? kDiskLow : kDiskFailed)});
    return;
  }
  const std::string reach(name_of(offer_.reach));
  log(LogLevel::warn,
      fmt::format(
          "failover: clients may not reach this node ({}): the standby takes over if they reach it",
          reach));
  actions_.emplace_back(BeginHandover{reach});
}

bool PairController::awaits_successor() const {
  return machine_.role() == Role::solo && reason_to_offer(facts(), settings(), now());
}

// If a record, such as a will, is sealed before the offer is sent, the offer has to wait again.
void PairController::offer_when_drained() {
  const Feed* const feed = get_view_().feed;
  const bool hands_over = machine_.role() == Role::handover && feed != nullptr;
  if (hands_over && feed->switchover_phase() == Switchover::Phase::drained)
    actions_.emplace_back(OfferLead{reach_});
}

void PairController::on_handover_failed() {
  const Feed* const feed = get_view_().feed;
  if (demotes_ && feed != nullptr && !feed->switchover().has_offered_lead())
    static_cast<void>(demote(false));
}

// ---------------------------------------------------------------- the standby

std::string PairController::reason_to_decline(const std::string& reach) const {
  const PairView view = get_view_();
  if (!view.blocker.empty()) return "it could not serve clients: " + view.blocker;
  const Facts current = facts();
  // The offer may have been delayed for so long that the peer has restarted and leads again.
  if (machine_.role() != Role::insync || !current.eligibility.in_sync)
    return "it may lack records, or it has allowed its peer to take over";
  // A primary that uses the witness leads again unless the record names another node.
  if (peer_.rules && peer_.rules->uses_witness() != uses_witness())
    return "only one of the two nodes uses the witness at the moment";
  if (view.disk == Disk::low) return "its disk is nearly full";
  if (view.disk == Disk::damaged) return "data on its disk are damaged";
  if (view.disk == Disk::stalled || view.now < disk_steady_at_)
    return "its disk is stalled, or was a moment ago";
  const bool for_disk = reach == kDiskFailed || reach == kDiskLow;
  if (for_disk && !current.carrier_gone_at.is_never()) return "clients cannot reach it";
  if (!reach.empty() && !for_disk && !reaches_more(current, settings(), reach, view.now))
    return "clients do not reach it any better";
  // If keepalived adds the address on neither node, the nodes must not pass the lead to and fro.
  if (view.lacked_address && reach == name_of(Reach::lost))
    return "it had no virtual IP either when it was last the primary";
  const bool gets_address = current.address_gone_at.is_never();
  if ((reach.empty() || for_disk) && !gets_address && view.peer_has_address == true)
    return "keepalived does not work there, so it would not get vip.address";
  return witness_.open_claim() == Purpose::promotion ? "an operator is already promoting it" : "";
}

// If keepalived runs on neither node, neither has the virtual IP, and the primary offers the lead
// only rarely. A standby whose keepalived starts first does not wait for the next offer.
void PairController::ask_for_lead() {
  const PairView view = get_view_();
  if (machine_.role() != Role::insync || view.peer_has_address == true) lacked_keepalived_ = false;
  if (!view.address_gone_at.is_never()) {
    lacked_keepalived_ = machine_.role() == Role::insync;
    keepalived_since_ = Instant::never();
    return;
  }
  keepalived_since_ = std::min(keepalived_since_, view.now);
  if (!lacked_keepalived_ || view.peer_has_address != false ||
      view.now - keepalived_since_ < kPeerKeepalivedDelay)
    return;
  lacked_keepalived_ = false;  // Ask only once; the primary keeps offering anyway.
  if (!reason_to_decline(std::string(name_of(Reach::lost))).empty()) return;
  log(LogLevel::warn,
      "failover: the virtual IP is on neither node, and keepalived runs here again: this node asks "
      "to take over");
  actions_.emplace_back(AskForLead{});
}

void PairController::on_offer(const std::string& reach) {
  poll();
  received_offer_ = {reach, get_view_().end, now()};
  decide_on_offer();
  if (witness_.open_claim() == Purpose::offer) poll();
}

// The probe may take half of the time for which the primary waits.
void PairController::decide_on_offer() {
  if (!received_offer_) return;
  const PairView view = get_view_();
  const ReceivedOffer offer = *std::exchange(received_offer_, std::nullopt);
  if (view.now > offer.at && (!view.has_link || view.end != offer.end)) {
    actions_.emplace_back(OfferLapsed{"the connection to the primary was lost meanwhile"});
    return;
  }
  std::string why = reason_to_decline(offer.reach);
  if (why.empty() && view.disk_proved_at < offer.at) {
    if (view.now - offer.at < settings().replication_timeout / 2) {
      received_offer_ = offer;
      return;
    }
    why = "its disk does not respond";
  }
  if (!why.empty()) {
    actions_.emplace_back(DeclineOffer{std::move(why)});
    return;
  }
  offer_reason_ = offer.reach;
  if (!uses_witness()) return accept_offer();
  witness_.claim_offer(facts().eligibility);
}

// The primary gets its response once the new term is durable here: from then on the old term cannot
// continue. Once the witness has agreed, this node no longer declines the offer.
void PairController::accept_offer() {
  if (ended_ || get_view_().stops) return;
  if (machine_.role() != Role::insync || !facts().eligibility.in_sync) {
    actions_.emplace_back(OfferLapsed{"the connection to the primary was lost meanwhile"});
    return;
  }
  if (transition(Event::handed_over) == Action::lead) actions_.emplace_back(BeginTerm{true});
}

std::optional<HandOver> PairController::response_to_offer(Term seen,
                                                          const Result<void>& led) const {
  const bool has_begun = seen < file_.state().term_seen;
  if (!has_begun && uses_witness()) return std::nullopt;
  return HandOver{has_begun ? HandOver::Kind::taken : HandOver::Kind::declined, get_view_().end,
                  led ? "" : led.error().text};
}

// ---------------------------------------------------------------- changes of the rules
// The witness is suspended and resumed while the failover rules change.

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
  log(suspended ? LogLevel::warn : LogLevel::info,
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

// ---------------------------------------------------------------- two histories
// The meeting of two histories; see yielding.hpp.

// With a witness, the record decides. A node that could not lead must not make its peer yield, nor
// may one that has accepted the peer's term, because it is about to cut its log.
std::optional<Lsn> PairController::acknowledged(const PairView& view) const {
  const NodeState& state = file_.state();
  const bool is_unfit = state.damage != NodeState::Damage::none || state.is_follower ||
                        state.is_duplicate || view.restored || view.takes_snapshot ||
                        view.standby.differs || (view.feed == nullptr && !view.blocker.empty());
  const bool has_standby = view.feed != nullptr && view.has_link;
  const bool is_standby = state.role == NodeState::Role::standby;
  const bool has_lost =
      is_standby && view.end.term < state.term_seen && state.term_seen.node != config_.term_number;
  if (uses_witness() || is_unfit || has_standby || has_lost || view.terms == nullptr)
    return std::nullopt;
  const bool has_served = view.feed != nullptr && view.feed->has_acknowledged();
  const Lsn last = has_served ? view.end.lsn : std::min(acknowledged_, view.end.lsn);
  // The peer has had all that was acknowledged in the last term if it was this node's standby, or
  // if it led without waiting for this node. It can then lack any of that only with the whole term.
  const bool was_paired =
      state.role == NodeState::Role::primary && config_.mode != ReplicationMode::async;
  const bool has_followed = is_standby && acknowledged_ == UINT64_MAX;  // Since this run began.
  const bool was_behind = has_followed && !view.standby.in_sync;
  const bool is_shared = (was_paired || was_behind) && !view.terms->empty();
  return is_shared ? std::min(last, view.terms->back().first) : last;
}

// Returns the refusal for `hello` if either node yields.
std::optional<Refused> PairController::compare_histories(const Hello& hello, const PairView& view) {
  const Hello own = describe(view);
  peer_.has_yielded = false;
  // A standby has the history of the primary that it follows. That primary sent this Hello before
  // the link was made, so the records that it seems to lack are its own newer ones.
  if (hello.is_primary && hello.term_seen == own.term_seen && view.feed == nullptr &&
      eligibility(view).follows)
    return std::nullopt;
  if (must_yield(own, config_.term_number, hello)) {
    yield();
    if (view.feed == nullptr) return std::nullopt;
    return Refused{Refused::Why::not_primary, own.term_seen, own.end, "this node steps aside"};
  }
  if (!must_yield(hello, term_number_of(peer_.node), own)) return std::nullopt;
  peer_.on_hello(hello, own.term_seen, own.end, view.now);
  peer_.has_yielded = hello.outdated && !hello.is_primary;
  if (peer_.has_yielded && view.feed != nullptr)
    actions_.emplace_back(Restart{"the other node has yielded, and a newer term must begin", true});
  if (view.feed == nullptr) peer_.tried = peer_.may_lead = true;
  poll();
  return Refused{Refused::Why::outranked, own.term_seen, own.end,
                 "only this node has acknowledged anything since the logs diverged"};
}

// A primary may acknowledge something until it has stopped, so only its next run can decide.
void PairController::yield() {
  if (ended_ || machine_.role() == Role::promoting) return;
  if (get_view_().feed != nullptr) {
    actions_.emplace_back(Restart{"it has served nobody, and the other node may have", true});
    return;
  }
  if (file_.state().outdated) return;
  const Result<void> written = give_up_lead();
  log(written ? LogLevel::warn : LogLevel::error,
      written ? "failover: this node yields: only the other one has acknowledged anything since "
                "the logs diverged"
              : written.error().text);
}

// In a newer term, this node makes way unless it has served somebody since the peer's term. In an
// older one, it makes way unless it leads alone.
bool PairController::makes_way_for(Term peer_term, const PairView& view) const {
  const std::optional<Lsn> last = acknowledged(view);
  if (peer_term < file_.state().term_seen)
    return file_.state().outdated ||
           (last && !has_acknowledged_after(peer_term, *view.terms, *last));
  return !last || view.feed == nullptr || machine_.role() != Role::solo;
}

// Heartbeats are faster than a new connection, and clients follow the newer term within moments.
// The preview never sets `yields`, not even while it has a standby.
bool PairController::hears_lone_primary(const PairView& view) const {
  const HeartbeatFrame* const peer = view.heartbeat == nullptr ? nullptr : view.heartbeat->peer();
  return peer != nullptr && peer->leads && !peer->yields && !peer->in_sync &&
         peer->term < file_.state().term_seen &&
         view.now - view.heartbeat->received_at() < settings().heartbeat_timeout &&
         makes_way_for(peer->term, view);
}

// After a restart, the peer's heartbeats need some time to arrive again.
bool PairController::awaits_lone_primary(const PairView& view) const {
  const bool listens = view.heartbeat != nullptr && !peer_.end && peer_.refused_at.ms == 0 &&
                       acknowledged_ < view.end.lsn &&
                       view.now - machine_.awake_since() < 2 * settings().heartbeat_timeout;
  return listens || hears_lone_primary(view);
}

}  // namespace tandemq::failover
