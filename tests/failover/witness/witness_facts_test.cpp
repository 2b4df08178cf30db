#include "failover/witness/witness_facts.hpp"

#include "tests/failover/witness/witness_lab.hpp"

using namespace tandemq;
using namespace tandemq::failover;
using Lab = tests::WitnessLab;

namespace {

Eligibility in_sync(Term term) {
  Eligibility eligibility;
  eligibility.term_seen = term;
  eligibility.end = {term, 10, 0};
  return eligibility;
}

}  // namespace

TEST_CASE("what the record means: who may claim, who is left out, since when it stands still") {
  Lab lab;
  lab.make_pair();
  const Eligibility kept = in_sync(Term{1, 1});
  WitnessFacts seen = witness_facts(lab.b.protocol, kept, 2, lab.now);
  CHECK(seen.responds);
  CHECK(seen.may_claim);
  CHECK_FALSE(seen.left_out);
  CHECK_FALSE(seen.own);
  const Instant since = seen.unchanged_since;
  lab.pass(2'000ms);
  lab.talk(lab.b);
  seen = witness_facts(lab.b.protocol, kept, 2, lab.now);
  CHECK(seen.unchanged_since == since);
  CHECK(witness_facts(lab.a.protocol, kept, 1, lab.now).own);

  Eligibility part = kept;
  part.complete = false;
  CHECK_FALSE(witness_facts(lab.b.protocol, part, 2, lab.now).may_claim);
  lab.a.protocol.alone();
  lab.talk(lab.a);
  lab.pass(1'000ms);
  lab.talk(lab.b);
  seen = witness_facts(lab.b.protocol, kept, 2, lab.now);
  CHECK(seen.left_out);
  CHECK_FALSE(seen.may_claim);
}

TEST_CASE("a node whose data are older than the record may not claim by its name") {
  Lab lab;
  lab.make_pair();
  CHECK_FALSE(witness_facts(lab.b.protocol, in_sync(Term{}), 2, lab.now).may_claim);
  CHECK_FALSE(witness_facts(lab.a.protocol, in_sync(Term{}), 1, lab.now).may_claim);
  CHECK(witness_facts(lab.a.protocol, in_sync(Term{1, 1}), 1, lab.now).may_claim);
}

TEST_CASE("a primary that has released waits for its standby, and not if it has none") {
  Lab lab;
  lab.make_pair();
  lab.a.protocol.release();
  lab.talk(lab.a);
  lab.pass(1'000ms);
  lab.talk(lab.b);
  const Eligibility kept = in_sync(Term{1, 1});
  CHECK(witness_facts(lab.b.protocol, kept, 2, lab.now).released);
  CHECK_FALSE(witness_facts(lab.a.protocol, kept, 1, lab.now).own);
}

TEST_CASE(
    "both that are in sync are here after both were rebooted: the one with no less may lead") {
  Lab lab;
  lab.make_pair();
  WitnessProtocol again({"a", 3, "another boot"}, ReplicationMode::written);
  again.on_outcome(WitnessDone{lab.witness.entry()}, lab.now);
  Eligibility eligibility = in_sync(Term{1, 1});
  CHECK_FALSE(witness_facts(again, eligibility, 1, lab.now).may_claim);
  eligibility.peer_end = eligibility.end;
  CHECK(witness_facts(again, eligibility, 1, lab.now).may_claim);
  eligibility.peer_end->lsn += 1;
  CHECK_FALSE(witness_facts(again, eligibility, 1, lab.now).may_claim);
}

TEST_CASE("the record lets no damaged node claim, and need not list the node that replaces one") {
  Lab lab;
  lab.make_pair();
  lab.a.protocol.alone();
  lab.talk(lab.a);
  lab.pass(1'000ms);
  lab.talk(lab.b);
  Eligibility a = in_sync(Term{1, 1});
  a.damaged = true;
  CHECK_FALSE(witness_facts(lab.a.protocol, a, 1, lab.now).may_claim);
  a.damaged = false;
  a.refilled = true;
  CHECK_FALSE(witness_facts(lab.a.protocol, a, 1, lab.now).may_claim);

  Eligibility b = in_sync(Term{1, 1});
  b.peer_end = b.end;
  b.peer_term = b.term_seen;
  CHECK_FALSE(witness_facts(lab.b.protocol, b, 2, lab.now).may_claim);
  b.peer_damaged = true;
  CHECK(witness_facts(lab.b.protocol, b, 2, lab.now).may_claim);
  ++b.peer_end->lsn;
  CHECK_FALSE(witness_facts(lab.b.protocol, b, 2, lab.now).may_claim);
}
