#include "failover/verdict.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

using Standby = Verdict::State;

constexpr Instant kNow{1'000'000};
constexpr Settings kHeartbeat{FailoverPolicy::heartbeat, false, 500ms, 2s};
constexpr Settings kWitness{FailoverPolicy::heartbeat, true, 500ms, 2s};

Facts following() {
  Facts facts;
  facts.eligibility.follows = facts.eligibility.in_sync = true;
  facts.eligibility.term_seen = Term{1, 1};
  facts.eligibility.end = {Term{1, 1}, 10, 0};
  return facts;
}

std::string blocker(Role role, const Facts& facts, const LocalFaults& faults = {},
                    const Settings& settings = kHeartbeat) {
  return blocker_of(role, facts, faults, settings, kNow).text;
}

Blocker no_gateway() {
  Facts facts = following();
  facts.has_gateways = true;
  return blocker_of(Role::insync, facts, {}, kHeartbeat, kNow);
}

// Returns the verdict of a pair in sync, and checks that both nodes have the same.
Verdict judged(const Blocker& standby, const Blocker& primary = {},
               FailoverPolicy policy = FailoverPolicy::heartbeat) {
  Verdict first = verdict_of({true, true, true, policy, primary, standby});
  const Verdict second = verdict_of({false, true, true, policy, standby, primary});
  CHECK(first.state == second.state);
  CHECK(first.text() == second.text());
  CHECK(first.may_switch == second.may_switch);
  CHECK(first.unreachable == second.unreachable);
  return first;
}

}  // namespace

TEST_CASE("a blocker names the fault, and only one that counts in the role") {
  Facts facts = following();
  CHECK(blocker(Role::insync, facts).empty());
  CHECK(blocker(Role::insync, facts, {"port in use", "", ""}).starts_with("port in use. "));
  CHECK(blocker(Role::insync, facts, {"", "it hangs", ""}).starts_with("it hangs. "));
  for (const Role role : {Role::solo, Role::insync})
    CHECK(blocker(role, facts, {"", "", "no key. Add one"}) == "no key. Add one");
  const Blocker lacks_vip = blocker_of(Role::insync, facts, {"", "", "", true}, kHeartbeat, kNow);
  CHECK((lacks_vip.text.starts_with("its vip.address lacks") && judged(lacks_vip).may_switch));
  CHECK(blocker(Role::solo, facts, {"", "", "", true}).empty());
  CHECK(blocker(Role::insync, facts, {}, kWitness).starts_with("the witness does not respond"));
  CHECK(blocker(Role::paired, facts, {}, kWitness).empty());
  facts.witness.empty = true;
  CHECK(blocker(Role::insync, facts, {}, kWitness).starts_with("the witness has no record"));
  facts.witness.empty = false;
  facts.witness.responds = true;
  CHECK(blocker(Role::insync, facts, {}, kWitness).starts_with("the witness does not list"));
  CHECK(blocker(Role::syncing, facts, {}, kWitness).empty());
  facts.eligibility.complete = false;
  CHECK(blocker(Role::insync, facts).find("needs a full sync. Run") != std::string::npos);
  facts.address_gone_at = kNow;
  CHECK(blocker(Role::insync, facts).starts_with("keepalived does not run"));
  CHECK(blocker(Role::solo, facts).starts_with("vip.address is not on its machine"));
  facts.carrier_gone_at = kNow;
  CHECK(blocker(Role::insync, facts).find("no carrier") != std::string::npos);
}

TEST_CASE("a blocker counts when it has lasted for 2 s, and ends at once") {
  DebouncedBlocker debounced;
  CHECK_FALSE(debounced.update({"fault"}, false, false, kNow));
  CHECK_FALSE(debounced.update({"fault"}, false, false, kNow + 1'999ms));
  CHECK(debounced.update({"fault"}, false, false, kNow + 2'000ms));
  CHECK(debounced.value().text == "fault");
  CHECK(debounced.update({}, false, false, kNow + 2'001ms));
  CHECK(debounced.value().text.empty());
  CHECK(debounced.update({"certain"}, true, false, kNow + 2'002ms));
}

TEST_CASE("only a standby that is connected, in sync and without a blocker would serve") {
  CHECK(judged({}).serves());
  CHECK(judged({}).may_switch);
  constexpr auto kPolicy = FailoverPolicy::heartbeat;
  CHECK(verdict_of({true, false, true, kPolicy, {}, {"old"}}).state == Standby::absent);
  CHECK(verdict_of({false, false, true, kPolicy, {}, {"old"}}).unreachable.empty());
  CHECK(verdict_of({true, true, false, kPolicy, {}, {}}).state == Standby::behind);
  const Verdict blocked = judged({"port 1. 2 is in use. Free it"});
  CHECK(blocked.state == Standby::blocked);
  CHECK(blocked.reason == "port 1. 2 is in use");
  CHECK(blocked.remedy == "Free it");
  CHECK_FALSE(blocked.may_switch);
  CHECK_FALSE(judged({"without a remedy"}).remedy.empty());
}

TEST_CASE("with the policy manual a sound standby is fit, but does not serve by itself") {
  const Verdict verdict = judged({}, {}, FailoverPolicy::manual);
  CHECK_FALSE(verdict.serves());
  CHECK(verdict.is_standby_fit());
  CHECK_FALSE(judged({"fault"}, {}, FailoverPolicy::manual).is_standby_fit());
}

TEST_CASE("a gateway that responds to neither node prevents only a takeover by gateway") {
  CHECK(judged(no_gateway(), no_gateway()).serves());
  const Verdict verdict = judged(no_gateway(), no_gateway(), FailoverPolicy::gateway);
  CHECK_FALSE(verdict.serves());
  CHECK(verdict.may_switch);  // Otherwise the nodes could not be restarted with another gateway.
  CHECK(verdict.unreachable.empty());
}

TEST_CASE("a standby that alone has no gateway is cut off from the clients") {
  CHECK_FALSE(judged(no_gateway()).serves());
  CHECK_FALSE(judged(no_gateway()).may_switch);
}

TEST_CASE("both nodes know that clients cannot reach the primary") {
  CHECK(judged({}, {"no address"}).unreachable == "no address");
  CHECK(judged({"no keepalived"}, {"no address"}).may_switch);
}

TEST_CASE("a standby that is shutting down could not take over, and has no fault") {
  const Verdict verdict = judged(kShuttingDown);
  CHECK(verdict.state == Standby::behind);
  CHECK(verdict.reason == "it is shutting down");
  CHECK_FALSE(verdict.may_switch);
}

TEST_CASE("a standby is excused only if an outage of the Kubernetes API is its sole fault") {
  Facts facts = following();
  LocalFaults faults;
  const auto is_excused = [&](Role role = Role::insync) {
    return is_blocked_only_by_api(role, facts, faults, kWitness, kNow);
  };
  CHECK_FALSE(is_excused());
  facts.witness.api_away = true;
  CHECK(is_excused());
  CHECK_FALSE(blocker(Role::insync, facts, faults, kWitness).empty());
  CHECK_FALSE(is_excused(Role::syncing));
  faults.route = "it lacks a right. Grant it";
  CHECK_FALSE(is_excused());
  faults.route_api_away = true;
  CHECK(is_excused());
  faults.listeners = "port in use";
  CHECK_FALSE(is_excused());
}
