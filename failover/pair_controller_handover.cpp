// PairController: planned handovers of the lead to the standby.
#include "failover/pair_controller.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace tandemq::failover {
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
    log(Severity::warning, fmt::format("failover: the disk of this node is {}: the standby takes "
                                       "over if its own disk is sound",
                                       kStates[static_cast<std::size_t>(current.disk)]));
    actions_.emplace_back(
        BeginHandover{std::string(current.disk == Disk::low ? kDiskLow : kDiskFailed)});
    return;
  }
  const std::string reach(name_of(offer_.reach));
  log(Severity::warning,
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
  log(Severity::warning,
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

}  // namespace tandemq::failover
