#include "failover/rule_change.hpp"

#include <doctest/doctest.h>

namespace tandemq::failover {
namespace {

const NodeRules kPlain = rules_of({FailoverPolicy::heartbeat, false}, false);
const NodeRules kReleased = rules_of({FailoverPolicy::heartbeat, false}, true);
const NodeRules kWitnessed = rules_of({FailoverPolicy::heartbeat, true}, false);
const NodeRules kSuspended = rules_of({FailoverPolicy::heartbeat, true}, true);

}  // namespace

TEST_CASE("without a witness, a standby takes over only under the same policy and timeouts") {
  CHECK(rules_agree(kPlain, kPlain));
  CHECK(rules_agree(kReleased, kPlain));
  for (const Settings& other :
       {Settings{FailoverPolicy::gateway}, Settings{FailoverPolicy::heartbeat, false, 900ms},
        Settings{FailoverPolicy::heartbeat, false, 500ms, 4s}}) {
    CHECK_FALSE(rules_agree(kPlain, rules_of(other, false)));
    CHECK_FALSE(rules_agree(rules_of(other, false), kPlain));
  }
}

TEST_CASE("if a node has a witness, a standby takes over only if both use it") {
  CHECK(rules_agree(kWitnessed, rules_of({FailoverPolicy::fence, true, 900ms}, false)));
  const NodeRules manual = rules_of({FailoverPolicy::manual, true}, false);
  for (const NodeRules& other : {kPlain, kReleased, kSuspended, manual}) {
    CHECK_FALSE(rules_agree(kWitnessed, other));
    CHECK_FALSE(rules_agree(other, kWitnessed));
    CHECK_FALSE(rules_agree(kSuspended, other));
  }
}

TEST_CASE("the standby is the first to stop using the witness, and the last to begin") {
  CHECK(standby_suspends(kPlain, kWitnessed));
  CHECK_FALSE(primary_suspends(kWitnessed, kPlain));
  CHECK(primary_suspends(kWitnessed, kReleased));

  CHECK(standby_suspends(kWitnessed, kPlain));
  CHECK(standby_suspends(kSuspended, kSuspended));
  CHECK_FALSE(standby_suspends(kSuspended, kWitnessed));
  CHECK_FALSE(primary_suspends(kWitnessed, kSuspended));
  CHECK_FALSE(standby_suspends(kPlain, kPlain));
}

}  // namespace tandemq::failover
