#include "failover/forecast.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

constexpr Instant kNow{1'000'000};
constexpr Settings kHeartbeat{FailoverPolicy::heartbeat, false, 500ms, 2s};
constexpr Settings kFence{FailoverPolicy::fence, false, 500ms, 2s};
constexpr Settings kManual{FailoverPolicy::manual, false, 500ms, 2s};

Facts following() {
  Facts facts;
  facts.eligibility.follows = true;
  facts.eligibility.in_sync = true;
  facts.eligibility.term_seen = Term{1, 1};
  facts.eligibility.end = {Term{1, 1}, 10, 0};
  return facts;
}

bool says(const Forecast& forecast, const std::string& words) {
  return forecast.text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("a standby in sync takes over at once, or after the silence that the policy asks for") {
  const Forecast forecast = forecast_of(Role::insync, following(), kHeartbeat, kNow);
  CHECK(forecast.serves);
  CHECK(forecast.text ==
        "takes over: at once if only its process dies, after 500 ms if its machine does");
}

TEST_CASE(
    "a standby whose listeners cannot be opened does not take over, with a witness or without") {
  Facts facts = following();
  facts.eligibility.can_serve = false;
  for (const bool witness : {false, true}) {
    Settings settings = kHeartbeat;
    settings.witness = witness;
    const Forecast forecast = forecast_of(Role::insync, facts, settings, kNow);
    CHECK_FALSE(forecast.serves);
    CHECK(forecast.text ==
          "does not take over: This node cannot open its listeners, or its disk does not respond.");
  }
}

TEST_CASE("with a fence the command comes before a standby leads or a primary goes on alone") {
  for (const Role role : {Role::insync, Role::claiming, Role::paired, Role::stalled})
    CHECK(says(forecast_of(role, following(), kFence, kNow),
               "when failover.fence_command has stopped the other node"));
}

TEST_CASE("with gateways one of them has to answer before a node acts") {
  constexpr Settings kGateway{FailoverPolicy::gateway, false, 500ms, 2s};
  Facts facts = following();
  facts.gateway_at = kNow;
  facts.gateway_since = kNow - 1'000ms;
  for (const Role role : {Role::insync, Role::claiming, Role::paired, Role::stalled})
    CHECK(says(forecast_of(role, facts, kGateway, kNow), "if a failover.gateway is reachable"));
}

TEST_CASE("a node in sync that no gateway answers says that it would not serve") {
  constexpr Settings kGateway{FailoverPolicy::gateway, false, 500ms, 2s};
  for (const Role role : {Role::insync, Role::paired}) {
    const Forecast forecast = forecast_of(role, following(), kGateway, kNow);
    CHECK_FALSE(forecast.serves);
    CHECK(says(forecast, "no failover.gateway is reachable"));
  }
}

TEST_CASE("with the policy manual a standby waits for the operator and a primary for nobody") {
  const Forecast standby = forecast_of(Role::insync, following(), kManual, kNow);
  CHECK_FALSE(standby.serves);
  CHECK(says(standby, "'tandemqctl promote'"));
  const Forecast primary = forecast_of(Role::paired, following(), kManual, kNow);
  CHECK(primary.serves);
  CHECK(says(primary, "after 2000 ms if its machine does"));
}

TEST_CASE("a standby that may lack something does not take over, and says why") {
  Facts outdated = following();
  outdated.eligibility.outdated = true;
  outdated.eligibility.in_sync = false;
  for (const Role role : {Role::reconciling, Role::syncing, Role::insync}) {
    const Forecast forecast = forecast_of(role, outdated, kHeartbeat, kNow);
    CHECK_FALSE(forecast.serves);
    CHECK(says(forecast, "the primary continued without") +
              says(forecast, "The primary continued without") ==
          1);
  }
  CHECK(says(forecast_of(Role::syncing, following(), kHeartbeat, kNow), "it is catching up"));
}

TEST_CASE("the forecast of a standby in sync is that which the rules then follow") {
  const Instant now{1'000'000};
  for (const Settings& settings : {kHeartbeat, kManual}) {
    Facts facts = following();
    const bool serves = forecast_of(Role::insync, facts, settings, kNow).serves;
    facts.eligibility.follows = false;
    facts.refused = true;
    facts.contact_at = now - 1ms;
    CHECK((classify(Role::insync, facts, settings, now) == Event::primary_gone) == serves);
  }
}

TEST_CASE("a node that follows nobody leads by itself no sooner than somebody says so") {
  Facts facts = following();
  CHECK(says(forecast_of(Role::reconciling, facts, kHeartbeat, kNow), "has no primary"));
  facts.eligibility.in_sync = false;
  CHECK(says(forecast_of(Role::reconciling, facts, kHeartbeat, kNow), "was not in sync"));
  CHECK_FALSE(forecast_of(Role::demoting, facts, kHeartbeat, kNow).serves);
  CHECK_FALSE(forecast_of(Role::handover, facts, kHeartbeat, kNow).serves);
}

TEST_CASE("a node that leads goes on") {
  for (const Role role : {Role::promoting, Role::solo, Role::paired, Role::stalled})
    CHECK(forecast_of(role, following(), kHeartbeat, kNow).serves);
}

TEST_CASE("with a witness the forecast is what the witness makes possible") {
  Settings settings = kHeartbeat;
  settings.witness = true;
  Facts facts = following();
  CHECK(says(forecast_of(Role::insync, facts, settings, kNow), "the witness does not respond"));
  CHECK_FALSE(forecast_of(Role::paired, facts, settings, kNow).serves);
  facts.witness.responds = true;
  CHECK(says(forecast_of(Role::insync, facts, settings, kNow), "does not list it"));
  CHECK(forecast_of(Role::paired, facts, settings, kNow).serves);
  facts.witness.may_claim = true;
  CHECK(forecast_of(Role::insync, facts, settings, kNow).serves);
  CHECK(says(forecast_of(Role::insync, facts, settings, kNow), "after 900 ms"));
  facts.witness.full = true;
  CHECK(says(forecast_of(Role::insync, facts, settings, kNow), "after 2900 ms"));
}

TEST_CASE("a standby that has lost both its primary and the witness says so") {
  Settings settings = kHeartbeat;
  settings.witness = true;
  for (const Role role : {Role::insync, Role::claiming}) {
    Facts facts = following();
    CHECK(wait_reason(role, facts, settings, kNow).empty());
    facts.eligibility.follows = false;
    CHECK(wait_reason(role, facts, settings, kNow).find("witness does not respond") !=
          std::string::npos);
    facts.witness.responds = true;
    CHECK(wait_reason(role, facts, settings, kNow).empty());
  }
}

TEST_CASE("a node that comes back alone says what may be missing, and which command decides") {
  const auto says = [&](const Facts& facts, const std::string& words) {
    return wait_reason(Role::reconciling, facts, kHeartbeat, kNow).find(words) != std::string::npos;
  };
  Facts facts = following();
  CHECK(wait_reason(Role::insync, facts, kHeartbeat, kNow).empty());
  // After a power cut of both.
  facts.eligibility.follows = facts.eligibility.in_sync = false;
  facts.eligibility.was = NodeState::Role::primary;
  CHECK(wait_reason(Role::reconciling, facts, kHeartbeat, kNow).empty());  // It has not looked yet.
  facts.peer_dialled = true;
  CHECK(says(facts, "last acknowledged messages may be missing here"));
  CHECK(says(facts, "'tandemqctl promote --force'"));
  facts.eligibility.peer_end = Position{Term{1, 1}, 11, 0};
  CHECK(says(facts, "'tandemqctl promote' there"));
  facts.eligibility.peer_end = facts.eligibility.end;
  CHECK(says(facts, "run 'tandemqctl promote' here"));
  facts.eligibility = {};
  CHECK(says(facts, "has no data"));
  facts.eligibility.restored = true;
  CHECK(says(facts, "'tandemqctl demote' discards it"));
}
