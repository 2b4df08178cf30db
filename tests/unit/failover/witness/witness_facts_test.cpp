#include "failover/witness/witness_facts.hpp"

#include "tests/unit/failover/witness/witness_fixture.hpp"

using namespace tandemq;
using namespace tandemq::failover;
using Fixture = tests::WitnessFixture;

namespace {

Eligibility in_sync(Term term) {
  Eligibility eligibility;
  eligibility.term_seen = term;
  eligibility.end = {term, 10, 0};
  return eligibility;
}

}  // namespace

TEST_CASE("what the record means: who may claim, who is left out, since when it stands still") {
  Fixture fixture;
  fixture.make_pair();
  const Eligibility kept = in_sync(Term{1, 1});
  WitnessFacts seen = witness_facts(fixture.b.protocol, kept, 2, fixture.now);
  CHECK(seen.responds);
  CHECK(seen.may_claim);
  CHECK_FALSE(seen.left_out);
  CHECK_FALSE(seen.own);
  const Instant since = seen.unchanged_since;
  fixture.pass(2'000ms);
  fixture.talk(fixture.b);
  seen = witness_facts(fixture.b.protocol, kept, 2, fixture.now);
  CHECK(seen.unchanged_since == since);
  CHECK(witness_facts(fixture.a.protocol, kept, 1, fixture.now).own);

  Eligibility part = kept;
  part.complete = false;
  CHECK_FALSE(witness_facts(fixture.b.protocol, part, 2, fixture.now).may_claim);
  fixture.a.protocol.alone();
  fixture.talk(fixture.a);
  fixture.pass(1'000ms);
  fixture.talk(fixture.b);
  seen = witness_facts(fixture.b.protocol, kept, 2, fixture.now);
  CHECK(seen.left_out);
  CHECK_FALSE(seen.may_claim);
}

TEST_CASE("a node whose data are older than the record may not claim by its name") {
  Fixture fixture;
  fixture.make_pair();
  CHECK_FALSE(witness_facts(fixture.b.protocol, in_sync(Term{}), 2, fixture.now).may_claim);
  CHECK_FALSE(witness_facts(fixture.a.protocol, in_sync(Term{}), 1, fixture.now).may_claim);
  CHECK(witness_facts(fixture.a.protocol, in_sync(Term{1, 1}), 1, fixture.now).may_claim);
}

TEST_CASE("a primary that has released waits for its standby, and not if it has none") {
  Fixture fixture;
  fixture.make_pair();
  fixture.a.protocol.release();
  fixture.talk(fixture.a);
  fixture.pass(1'000ms);
  fixture.talk(fixture.b);
  const Eligibility kept = in_sync(Term{1, 1});
  CHECK(witness_facts(fixture.b.protocol, kept, 2, fixture.now).released);
  CHECK_FALSE(witness_facts(fixture.a.protocol, kept, 1, fixture.now).own);
}

TEST_CASE(
    "both that are in sync are here after both were rebooted: the one with no less may lead") {
  Fixture fixture;
  fixture.make_pair();
  WitnessProtocol again({"a", 3, "another boot"}, ReplicationMode::written);
  again.on_outcome(WitnessDone{fixture.witness.entry()}, fixture.now);
  Eligibility eligibility = in_sync(Term{1, 1});
  CHECK_FALSE(witness_facts(again, eligibility, 1, fixture.now).may_claim);
  eligibility.peer_end = eligibility.end;
  CHECK(witness_facts(again, eligibility, 1, fixture.now).may_claim);
  eligibility.peer_end->lsn += 1;
  CHECK_FALSE(witness_facts(again, eligibility, 1, fixture.now).may_claim);
}

TEST_CASE("the record lets no damaged node claim, and need not list the node that replaces one") {
  Fixture fixture;
  fixture.make_pair();
  fixture.a.protocol.alone();
  fixture.talk(fixture.a);
  fixture.pass(1'000ms);
  fixture.talk(fixture.b);
  Eligibility a = in_sync(Term{1, 1});
  a.damaged = true;
  CHECK_FALSE(witness_facts(fixture.a.protocol, a, 1, fixture.now).may_claim);
  a.damaged = false;
  a.refilled = true;
  CHECK_FALSE(witness_facts(fixture.a.protocol, a, 1, fixture.now).may_claim);

  Eligibility b = in_sync(Term{1, 1});
  b.peer_end = b.end;
  b.peer_term = b.term_seen;
  CHECK_FALSE(witness_facts(fixture.b.protocol, b, 2, fixture.now).may_claim);
  b.peer_damaged = true;
  CHECK(witness_facts(fixture.b.protocol, b, 2, fixture.now).may_claim);
  ++b.peer_end->lsn;
  CHECK_FALSE(witness_facts(fixture.b.protocol, b, 2, fixture.now).may_claim);
}
