#include "failover/witness/witness_requests.hpp"

#include "tests/failover/witness/witness_lab.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;
using Purpose = WitnessRequests::Purpose;

namespace {

// Node b, which is in sync with a primary in term 1.
struct StandbyAtWitness {
  StandbyAtWitness() {
    lab.make_pair();
    facts.eligibility.term_seen = facts.eligibility.end.term = Term{1, 1};
    facts.refused = true;
    talk();
  }
  void talk() {
    for (int i = 0; i < 10; ++i) {
      const auto request = requests.due(facts, lab.now);
      if (!request) return;
      request->send(*lab.b.way, [this](const WitnessOutcome& outcome) {
        requests.on_response(outcome, lab.now);
      });
      lab.witness.deliver();
    }
  }
  WitnessRequests::Decision decide() {
    talk();
    return requests.take_decision(lab.now);
  }
  void leave_out() {
    lab.a.protocol.alone();
    lab.talk(lab.a);
  }

  tests::WitnessLab lab;
  Facts facts;
  Machine machine{Settings{FailoverPolicy::heartbeat, true}};
  WitnessRequests requests{machine, lab.b.protocol.us(), ReplicationMode::written, 2};
};

}  // namespace

TEST_CASE("the witness's consent to a promotion is returned once, and blocks proofs until then") {
  StandbyAtWitness node;
  node.requests.promote(node.facts, false);
  CHECK(node.requests.take_decision(node.lab.now).purpose == Purpose::none);
  CHECK_FALSE(node.requests.may_prove(node.lab.now));
  const auto decision = node.decide();
  CHECK(decision.purpose == Purpose::promotion);
  CHECK(decision.agrees);
  CHECK(node.requests.claimed_term() == Term{2, 2});
  CHECK(node.lab.record().primary == "b");
  CHECK(node.decide().purpose == Purpose::none);
}

TEST_CASE("a proof that the witness has refused is repeated only after a delay") {
  StandbyAtWitness node;
  node.leave_out();
  node.requests.prove(node.facts);
  const auto decision = node.decide();
  CHECK(decision.purpose == Purpose::proof);
  CHECK_FALSE(decision.agrees);
  CHECK_FALSE(node.requests.may_prove(node.lab.now));
  CHECK(node.requests.may_prove(node.lab.now + 200ms));
}

TEST_CASE("a refused promotion leaves the proof that it replaced without a verdict") {
  StandbyAtWitness node;
  node.leave_out();
  node.requests.prove(node.facts);
  node.requests.promote(node.facts, false);
  const auto decision = node.decide();
  CHECK(decision.purpose == Purpose::promotion);
  CHECK_FALSE(decision.agrees);
  CHECK_FALSE(decision.why.empty());
  CHECK(node.decide().purpose == Purpose::replaced_proof);
}

TEST_CASE("suspending the witness ends a pending admission") {
  StandbyAtWitness node;
  node.requests.admit(node.lab.a.protocol.us(), node.lab.now);
  CHECK(node.requests.suspend());
  CHECK_FALSE(node.requests.suspend());
}

TEST_CASE("trouble with the witness is logged when it begins and when it ends") {
  StandbyAtWitness node;
  const Instant now = node.lab.now;
  CHECK(node.requests.on_response(WitnessUnknown{"timeout"}, now).has_value());
  CHECK_FALSE(node.requests.on_response(WitnessUnknown{"timeout"}, now).has_value());
  CHECK(node.requests.on_response(WitnessDone{node.lab.witness.entry()}, now).has_value());
  CHECK_FALSE(node.requests.on_response(WitnessDone{node.lab.witness.entry()}, now).has_value());
}
