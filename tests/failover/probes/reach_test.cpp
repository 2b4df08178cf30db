#include "failover/probes/reach.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

constexpr Instant kNow{1'000'000};
constexpr Settings kSettings{FailoverPolicy::heartbeat, false, 500, 2'000};

// Its gateway answered `ago_ms` ago for the last time.
Facts asked(std::int64_t ago_ms) {
  Facts facts;
  facts.has_gateways = facts.may_offer = true;
  facts.gateway_at = kNow.plus_ms(-ago_ms);
  facts.gateway_since = kNow.plus_ms(-60'000);
  return facts;
}

Facts unplugged(std::int64_t ago_ms) {
  Facts facts;
  facts.may_offer = true;
  facts.carrier_gone_at = kNow.plus_ms(-ago_ms);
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
  CHECK(seen(Role::paired, unplugged(kCarrierGone_ms)) == Event::clients_lost);
  CHECK(seen(Role::paired, asked(500)) == Event::clients_lost);
  CHECK_FALSE(seen(Role::paired, unplugged(kCarrierGone_ms - 1)));
  CHECK_FALSE(seen(Role::paired, asked(499)));
  CHECK_FALSE(seen(Role::solo, asked(500)));  // No standby could take it.
  Facts facts = asked(500);
  facts.awake_since = kNow.plus_ms(-499);
  CHECK_FALSE(seen(Role::paired, facts));
  facts = asked(500);
  facts.may_offer = false;
  CHECK_FALSE(seen(Role::paired, facts));
  facts = asked(500);
  facts.switchover = Switchover::Phase::draining;
  CHECK_FALSE(seen(Role::paired, facts));
  CHECK(rule_for(Role::paired, Event::clients_lost).action == Action::hand_over);
}

TEST_CASE("a primary that has lost the address offers the lead to a standby that can get it") {
  Facts facts;
  facts.may_offer = true;
  facts.address_gone_at = kNow.plus_ms(1 - kAddressGone_ms);
  CHECK_FALSE(classify(Role::paired, facts, kSettings, kNow));
  facts.address_gone_at = kNow.plus_ms(-kAddressGone_ms);
  CHECK(classify(Role::paired, facts, kSettings, kNow) == Event::clients_lost);
  CHECK(takes(Facts{}, Reach::lost));
  CHECK_FALSE(takes(facts, Reach::lost));  // Its keepalived does not run either.
  CHECK(takes(facts, Reach::none));        // Clients may know its own address.
}

TEST_CASE("without a gateway to ask nothing but the carrier counts") {
  Facts facts;
  facts.may_offer = true;
  CHECK_FALSE(classify(Role::paired, facts, kSettings, kNow));
}

TEST_CASE("a standby takes the lead only from a primary that is worse off") {
  CHECK(takes(asked(0), Reach::none));
  CHECK(takes(asked(0), Reach::carrier));
  CHECK(takes(asked(500), Reach::none));
  CHECK_FALSE(takes(asked(500), Reach::carrier));  // A gateway that is down for both.
  CHECK_FALSE(takes(asked(0), Reach::gateway));
  CHECK_FALSE(takes(unplugged(1), Reach::none));  // A switch that is off for both.
  CHECK_FALSE(reaches_more(asked(0), kSettings, "", kNow));
}

TEST_CASE("a standby whose gateway has just come back does not count it") {
  Facts facts = asked(0);
  facts.gateway_since = kNow.plus_ms(1 - kSteady_ms);
  CHECK_FALSE(takes(facts, Reach::carrier));
  CHECK(takes(facts, Reach::none));
}

TEST_CASE("a primary keeps the lead if its standby has reported no gateway either") {
  constexpr Settings kGateway{FailoverPolicy::gateway, false, 500, 2'000};
  Facts facts = asked(10'000);
  facts.heard_at = kNow.plus_ms(-2'000);
  CHECK(classify(Role::stalled, facts, kGateway, kNow) == Event::isolated);
  facts.standby_lacks_gateway = true;
  CHECK_FALSE(classify(Role::paired, facts, kGateway, kNow));  // It makes no offer.
  CHECK_FALSE(classify(Role::stalled, facts, kGateway, kNow));
  CHECK(may_prove(Role::stalled, facts, kGateway, kNow));
  CHECK_FALSE(may_prove(Role::stalled, facts, kGateway, kNow.plus_ms(-1)));
  facts.paused = true;  // The report may be old.
  CHECK(classify(Role::stalled, facts, kGateway, kNow) == Event::isolated);
}
