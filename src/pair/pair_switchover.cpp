#include "pair/pair_switchover.hpp"

#include "pair/pair_service.hpp"

#include <utility>

namespace tandemq {

// ---------------------------------------------------------------- asked for

void PairSwitchover::ask(Answered answered) {
  if (node_.is_follower())
    return answered(
        failure("There is no switchover between sites, except with 'tandemqctl site switchover' "
                "after a disaster: see docs/guides/going-home.md."));
  const auto begun = links_.leads() ? begin_if_fit() : links_.receiver().ask_to_lead();
  if (!begun) return answered(tl::unexpected(begun.error()));
  await(std::move(answered));
}

void PairSwitchover::ask_site(Answered answered) {
  if (!node_.is_follower())
    return answered(failure("This node does not follow another site: follower.of is not set."));
  if (links_.leads()) return answered(failure("This node is the primary already."));
  if (answered_) return answered(failure("This node has asked the other site already."));
  if (const auto asked = links_.receiver().ask_to_lead(); !asked)
    return answered(tl::unexpected(asked.error()));
  await(std::move(answered));
}

void PairSwitchover::take_wish() {
  if (pair_.callbacks().stops()) return;
  if (const auto begun = begin_if_fit(); !begun)
    node_.runner.run(
        [&](Primary&, Instant) { links_.feed().refuse_switchover(begun.error().text); });
}

// The feed refuses a standby that is absent or behind.
Result<void> PairSwitchover::begin_if_fit() {
  const failover::Verdict verdict = pair_.status().failover.verdict;
  if (verdict.state == failover::Verdict::State::blocked && !verdict.may_switch)
    return failure("The standby could not serve clients: {}.", verdict.text());
  return begin();
}

Result<void> PairSwitchover::begin(const std::string& reach) {
  if (auto may = controller_.hand_over(reach); !may) return may;
  Result<void> begun;
  node_.runner.run([&](Primary&, Instant now) { begun = links_.feed().begin_switchover(now); });
  if (begun) node_.log->info("switchover: {} is to lead; clients wait", links_.standby());
  return begun;
}

void PairSwitchover::await(Answered answered) {
  fail("It was asked for once more.");
  asked_at_ = node_.clock.now();
  answered_ = std::move(answered);
}

// ---------------------------------------------------------------- actions of the controller

void PairSwitchover::execute(const failover::BeginHandover& order) {
  if (const auto begun = begin(order.reach); !begun)
    node_.log->warn("switchover: {}", begun.error().text);
}

void PairSwitchover::execute(const failover::OfferLead& order) {
  node_.runner.run([&](Primary&, Instant) { links_.feed().offer_lead(order.reach); });
}

void PairSwitchover::execute(const failover::AskForLead&) {
  if (links_.leads()) return;
  if (const auto asked = links_.receiver().ask_to_lead(); !asked)
    node_.log->warn("switchover: {}", asked.error().text);
}

void PairSwitchover::execute(const failover::DeclineOffer& order) {
  links_.receiver().decline(order.why);
  fail("This node does not lead: " + order.why);
}

void PairSwitchover::execute(const failover::OfferLapsed& order) {
  fail("This node does not lead: " + order.why);
}

// ---------------------------------------------------------------- how it ends

void PairSwitchover::answer(const Result<Json>& result) {
  if (const Answered answered = std::exchange(answered_, nullptr)) answered(result);
}

void PairSwitchover::fail(const std::string& why) {
  answer(failure(why));
}

Json PairSwitchover::moved(const std::string& from, const std::string& to,
                           const Position& first) const {
  return Json{{"from", from},
              {"to", to},
              {"term", first.term.counter},
              {"lsn", first.lsn},
              {"took_ms", (node_.clock.now() - asked_at_).count()}};
}

void PairSwitchover::tried_to_lead(const PeerConnector::Link& link, Term seen,
                                   const Result<void>& led) {
  const auto said = controller_.response_to_offer(seen, led);
  if (link && link->is_open() && said) link->send(*said);
  if (link) link->close();
  if (!led) return fail(led.error().text);
  answer(moved(controller_.peer().node, node_.config().node_id, links_.end()));
}

void PairSwitchover::look() {
  if (!links_.leads()) {
    if (answered_ && !links_.has_link())
      fail("The connection to the primary was lost: see 'tandemqctl status'.");
    return;
  }
  const auto why = links_.feed().switchover().take_failure();
  if (!why) return;
  node_.log->warn("switchover: {}", *why);
  fail(*why);
  controller_.on_handover_failed();
  pair_.act_later();
}

void PairSwitchover::end_run() {
  if (!links_.leads() || !links_.feed().switchover().has_offered_lead()) return;
  if (node_.is_follower()) return;  // The operator waits at the other site.
  if (links_.feed().switchover_phase() != Switchover::Phase::accepted)
    return fail("Whether the standby leads now is not known: see 'tandemqctl status'.");
  const Position& heir = links_.feed().switchover().successor_begin();
  node_.log->info("switchover: {} leads in term {}, from log position {}", links_.standby(),
                  heir.term.counter, heir.lsn);
  answer(moved(node_.config().node_id, links_.standby(), heir));
}

}  // namespace tandemq
