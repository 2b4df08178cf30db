#include "failover/probes/reach.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

constexpr Instant kNow{1'000'000};
constexpr Settings kSettings{FailoverPolicy::heartbeat, false, 500ms, 2s};

// Returns the facts of a node whose gateway last answered `ago` ago.
Facts asked(Milliseconds ago) {
  Facts facts;
  facts.has_gateways = facts.may_offer = true;
  facts.gateway_at = kNow - ago;
  facts.gateway_since = kNow - 60'000ms;
  return facts;
}

Facts unplugged(Milliseconds ago) {
  Facts facts;
  facts.may_offer = true;
  facts.carrier_gone_at = kNow - ago;
  facts.contact_at = facts.frame_at = kNow;
  return facts;
}

bool takes(const Facts& standby, Reach primary) {
  return reaches_more(standby, kSettings, name_of(primary), kNow);
}

}  // namespace

TEST_CASE("a primary without a carrier, or whose gateway is silent, offers the lead") {
  const auto seen = [](Role role, const Facts& facts) {
    return classify(role, facts, kSettings, kNow);
  };
  CHECK(seen(Role::paired, unplugged(kCarrierGone)) == Event::clients_lost);
  CHECK(seen(Role::paired, asked(500ms)) == Event::clients_lost);
  CHECK_FALSE(seen(Role::paired, unplugged(kCarrierGone - 1ms)));
  CHECK_FALSE(seen(Role::paired, asked(499ms)));
  CHECK_FALSE(seen(Role::solo, asked(500ms)));  // No standby could take it.
  Facts facts = asked(500ms);
  facts.awake_since = kNow - 499ms;
  CHECK_FALSE(seen(Role::paired, facts));
  facts = asked(500ms);
  facts.may_offer = false;
  CHECK_FALSE(seen(Role::paired, facts));
  facts = asked(500ms);
  facts.switchover = Switchover::Phase::draining;
  CHECK_FALSE(seen(Role::paired, facts));
  CHECK(rule_for(Role::paired, Event::clients_lost).action == Action::hand_over);
}

TEST_CASE("a primary that has lost the address offers the lead to a standby that can get it") {
  Facts facts;
  facts.may_offer = true;
  facts.address_gone_at = kNow + (1ms - kAddressGone);
  CHECK_FALSE(classify(Role::paired, facts, kSettings, kNow));
  facts.address_gone_at = kNow - kAddressGone;
  CHECK(classify(Role::paired, facts, kSettings, kNow) == Event::clients_lost);
  CHECK(takes(Facts{}, Reach::lost));
  CHECK_FALSE(takes(facts, Reach::lost));  // Its keepalived does not run either.
  CHECK(takes(facts, Reach::none));        // Clients may know its own address.
}

TEST_CASE("with a witness, a primary without a carrier and a link lets the standby claim") {
  constexpr Settings kWitnessed{FailoverPolicy::heartbeat, true, 500ms, 2s};
  Facts facts = unplugged(500ms);
  facts.may_offer = false;
  facts.witness.renewed_at = kNow;
  facts.contact_at = facts.frame_at = kNow - 499ms;
  CHECK_FALSE(classify(Role::paired, facts, kWitnessed, kNow));
  facts.contact_at = facts.frame_at = kNow - 500ms;
  CHECK(classify(Role::paired, facts, kWitnessed, kNow) == Event::isolated);
  CHECK_FALSE(classify(Role::solo, facts, kWitnessed, kNow));

  // After its restart the record is still its own.
  facts.witness.may_claim = facts.witness.own = true;
  facts.witness.unchanged_since = kNow - 2s;
  CHECK_FALSE(classify(Role::reconciling, facts, kWitnessed, kNow));
  facts.witness.unchanged_since = kNow - 3s;
  CHECK(classify(Role::reconciling, facts, kWitnessed, kNow) == Event::witness_allows);
}

TEST_CASE("a primary without a carrier and a link steps aside for a standby on the second path") {
  for (const bool has_witness : {false, true}) {
    const Settings settings{FailoverPolicy::heartbeat, has_witness, 500ms, 2s};
    Facts facts = unplugged(500ms);
    facts.may_offer = false;
    facts.witness.renewed_at = facts.contact_at = kNow;
    facts.frame_at = kNow - 499ms;
    CHECK_FALSE(classify(Role::paired, facts, settings, kNow));
    facts.frame_at = kNow - 500ms;
    CHECK(classify(Role::paired, facts, settings, kNow) == Event::isolated);
    // If the standby may be dead, only a witness would let this node lead again.
    facts.contact_at = facts.input_at = kNow - 400ms;
    CHECK(classify(Role::paired, facts, settings, kNow).has_value() == has_witness);
  }
}

TEST_CASE("without a gateway to ask nothing but the carrier counts") {
  Facts facts;
  facts.may_offer = true;
  CHECK_FALSE(classify(Role::paired, facts, kSettings, kNow));
}

TEST_CASE("a standby takes the lead only from a primary that is worse off") {
  CHECK(takes(asked(0ms), Reach::none));
  CHECK(takes(asked(0ms), Reach::carrier));
  CHECK(takes(asked(500ms), Reach::none));
  CHECK_FALSE(takes(asked(500ms), Reach::carrier));  // A gateway that is down for both.
  CHECK_FALSE(takes(asked(0ms), Reach::gateway));
  CHECK_FALSE(takes(unplugged(1ms), Reach::none));  // A switch that is off for both.
  CHECK_FALSE(reaches_more(asked(0ms), kSettings, "", kNow));
}

TEST_CASE("a gateway that fails for both nodes moves no role, whichever node it answered last") {
  for (Milliseconds lead = 0ms; lead <= 250ms; lead += 10ms) {
    CAPTURE(lead.count());
    CHECK_FALSE(takes(asked(kSettings.heartbeat_timeout - lead), Reach::carrier));
  }
  CHECK(takes(asked(249ms), Reach::carrier));
}

TEST_CASE("a standby whose gateway has just come back does not count it") {
  Facts facts = asked(0ms);
  facts.gateway_since = kNow + (1ms - kSteadyTime);
  CHECK_FALSE(takes(facts, Reach::carrier));
  CHECK(takes(facts, Reach::none));
}

TEST_CASE("a primary keeps the lead if its standby has reported no gateway either") {
  constexpr Settings kGateway{FailoverPolicy::gateway, false, 500ms, 2s};
  Facts facts = asked(10'000ms);
  facts.contact_at = kNow - 2'000ms;
  CHECK(classify(Role::stalled, facts, kGateway, kNow) == Event::isolated);
  facts.standby_is_offline = true;
  CHECK_FALSE(classify(Role::paired, facts, kGateway, kNow));  // It makes no offer.
  CHECK_FALSE(classify(Role::stalled, facts, kGateway, kNow));
  CHECK(may_prove(Role::stalled, facts, kGateway, kNow));
  CHECK_FALSE(may_prove(Role::stalled, facts, kGateway, kNow - 1ms));
  facts.paused = true;  // The report may be old.
  CHECK(classify(Role::stalled, facts, kGateway, kNow) == Event::isolated);
}
