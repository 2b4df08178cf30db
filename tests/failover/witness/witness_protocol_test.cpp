#include "failover/witness/witness_protocol.hpp"

#include "replication/node_state.hpp"
#include "tests/failover/witness/witness_lab.hpp"

#include <string>
#include <vector>

using namespace tandemq;
using namespace tandemq::failover;
using Lab = tests::WitnessLab;
using tests::Speaker;

namespace {

using Verdict = WitnessProtocol::Verdict;
constexpr ReplicationMode kMode = ReplicationMode::written;

// Of what the primary of term 1 offers.
WitnessProtocol::Claim offered_claim() {
  WitnessProtocol::Claim claim{Term{2, 2}};
  claim.peer_dead = true;
  claim.offered = Term{1, 1};
  return claim;
}

}  // namespace

TEST_CASE("a first record does not replace one that another node has written meanwhile") {
  Lab lab;
  lab.talk(lab.b);
  lab.a.protocol.establish(first_record(lab.a.protocol.us(), Term{}, kMode));
  lab.talk(lab.a);
  lab.b.protocol.establish(first_record(lab.b.protocol.us(), Term{}, kMode));
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
  CHECK(lab.record().primary == "a");
}

TEST_CASE("nobody claims at a witness without a record; the first one names who may") {
  Lab lab;
  lab.a.protocol.claim({Term{1, 1}});
  lab.talk(lab.a);
  CHECK(lab.a.protocol.verdict() == Verdict::refused);
  CHECK(lab.a.protocol.why().find("witness init") != std::string::npos);
  lab.a.protocol.establish(first_record(lab.a.protocol.us(), Term{}, kMode));
  lab.talk(lab.a);
  REQUIRE(lab.a.protocol.verdict() == Verdict::done);
  lab.b.protocol.claim({Term{1, 2}});
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
  lab.a.protocol.claim({Term{1, 1}});
  lab.talk(lab.a);
  CHECK(lab.a.protocol.verdict() == Verdict::done);
  CHECK(lab.record().term == Term{1, 1});
}

TEST_CASE("a leader that hears its standby looks at the record, and writes nothing") {
  Lab lab;
  lab.make_pair();
  lab.pass(250ms);
  lab.talk(lab.a);
  const std::uint64_t revision = lab.witness.entry().revision;
  for (int i = 0; i < 100; ++i) {
    lab.pass(250ms);
    REQUIRE(lab.a.ask(lab.now));
    lab.witness.deliver();
  }
  CHECK(lab.witness.entry().revision == revision);
  CHECK(lab.a.protocol.responded_at() == lab.now);
}

TEST_CASE("a leader writes anew what a witness that was restored from a backup has forgotten") {
  Lab lab;
  lab.make_pair();
  const WitnessEntry paired = lab.witness.entry();
  lab.pass(250ms);
  lab.a.protocol.alone();
  lab.talk(lab.a);
  const WitnessEntry alone = lab.witness.entry();
  SUBCASE("that the standby is out") {
    lab.witness.restore(paired);
  }
  SUBCASE("that the standby is in sync") {
    lab.a.protocol.admit(lab.b.protocol.us(), lab.now);
    lab.talk(lab.a);
    lab.witness.restore(alone);
  }
  SUBCASE("its term") {
    lab.a.protocol.claim({Term{2, 1}});
    lab.talk(lab.a);
    lab.a.protocol.hold();
    lab.witness.restore(paired);
  }
  const std::size_t listed = lab.a.protocol.entry().record->insync.size();
  lab.pass(250ms);
  lab.talk(lab.a);
  lab.pass(250ms);
  lab.talk(lab.a);
  CHECK(lab.record().insync.size() == listed);
  CHECK(lab.record().term == lab.a.protocol.ours());
  CHECK(lab.a.protocol.error().empty());
}

TEST_CASE("by a record that is older than what a node knows only the operator has it lead") {
  Lab lab;
  lab.make_pair();
  lab.b.protocol.set_seen(Term{2, 1});
  lab.pass(1'000ms);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.error().find("backup") != std::string::npos);
  WitnessProtocol::Claim claim{Term{3, 2}};
  claim.peer_dead = true;
  lab.b.protocol.claim(claim);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
  claim.forced = true;
  lab.b.protocol.claim(claim);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::done);
}

TEST_CASE("of a witness that is full the standby can be struck out, or take over, and only once") {
  Lab lab;
  lab.make_pair();
  lab.witness.set_full(true);
  Speaker* last = &lab.a;
  SUBCASE("the primary goes on alone") {
    lab.a.protocol.alone();
    lab.talk(lab.a);
    CHECK(lab.a.protocol.verdict() == Verdict::done);
    CHECK(lab.record().term == Term{1, 1});
  }
  SUBCASE("the primary's process is dead") {
    last = &lab.b;
    WitnessProtocol::Claim claim{Term{2, term_number_of("b")}};
    claim.peer_dead = true;
    lab.b.protocol.claim(claim);
    lab.talk(lab.b);
    CHECK(lab.b.protocol.verdict() == Verdict::done);
    CHECK(lab.record().term == claim.term);
  }
  CHECK(last->protocol.full());
  CHECK(lab.record().insync == std::vector{last->protocol.us()});
  last->protocol.hold();
  last->protocol.admit(lab.b.protocol.us(), lab.now);
  lab.talk(*last);
  CHECK(last->protocol.verdict() == Verdict::refused);
  WitnessProtocol::Claim again{Term{3, term_number_of("b")}};
  again.peer_dead = true;
  lab.b.protocol.claim(again);
  lab.pass(1'000ms);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
}

TEST_CASE("a primary that cannot renew is known as alive by what it reads, and by the next write") {
  Lab lab;
  lab.make_pair();
  lab.witness.set_full(true);
  lab.a.protocol.set_urgent(true);
  for (int i = 0; i < 4; ++i) {
    lab.pass(250ms);
    lab.talk(lab.a);
  }
  CHECK(lab.a.protocol.full());
  CHECK(lab.now - lab.a.protocol.renewed_at() <= 250ms);
  lab.b.protocol.claim({Term{2, term_number_of("b")}});  // It has only heard nothing.
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
  CHECK(lab.b.protocol.full());
  lab.witness.set_full(false);
  lab.pass(250ms);
  lab.talk(lab.a);
  CHECK_FALSE(lab.a.protocol.full());
}

TEST_CASE("whether the witness takes writes is known before any is needed, and costs no revision") {
  Lab lab;
  lab.make_pair();
  const std::uint64_t revision = lab.witness.entry().revision;
  for (const bool full : {true, false}) {
    lab.witness.set_full(full);
    for (int i = 0; i < 11; ++i) {
      lab.pass(1'000ms);
      lab.talk(lab.a);
      lab.talk(lab.b);
    }
    CHECK(lab.a.protocol.full() == full);
    CHECK(lab.b.protocol.full() == full);
    CHECK(lab.now - lab.b.protocol.responded_at() <= 1'000ms);
  }
  CHECK(lab.witness.entry().revision == revision);
}

TEST_CASE("a renewal counts from its sending, and comes every 250 ms while nobody is heard") {
  Lab lab;
  lab.make_pair();
  lab.a.protocol.set_urgent(true);
  lab.talk(lab.a);
  const Instant renewed = lab.a.protocol.renewed_at();
  CHECK(renewed == lab.now);
  lab.pass(249ms);
  CHECK_FALSE(lab.a.ask(lab.now));
  lab.pass(1ms);
  CHECK(lab.a.ask(lab.now));
  const Instant sent = lab.now;
  lab.pass(400ms);
  lab.witness.deliver();
  CHECK(lab.a.protocol.renewed_at() == sent);
}

TEST_CASE("a claim is refused as long as renewals come, unless their sender is dead") {
  Lab lab;
  lab.make_pair();
  lab.a.protocol.set_urgent(true);
  lab.talk(lab.a);  // b has seen an older one.
  lab.b.protocol.claim({Term{2, 2}});
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
  CHECK(lab.record().primary == "a");
  lab.pass(300ms);
  lab.talk(lab.a);
  WitnessProtocol::Claim claim{Term{2, 2}};
  claim.peer_dead = true;
  lab.b.protocol.claim(claim);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::done);
  CHECK(lab.record().primary == "b");
  CHECK(lab.record().insync.size() == 1);
  lab.pass(300ms);
  lab.talk(lab.a);
  CHECK(lab.a.protocol.superseded());
}

TEST_CASE("of a claim and of going alone one wins, and the other one knows") {
  for (const bool claim_first : {false, true}) {
    Lab lab;
    lab.make_pair();
    lab.b.protocol.claim({Term{2, 2}});
    lab.a.protocol.alone();
    Speaker& first = claim_first ? lab.b : lab.a;
    Speaker& second = claim_first ? lab.a : lab.b;
    REQUIRE(lab.a.ask(lab.now));
    REQUIRE(lab.b.ask(lab.now));
    lab.witness.deliver(first.protocol.us().node);
    lab.witness.deliver(second.protocol.us().node);
    lab.talk(second);
    CHECK(first.protocol.verdict() == Verdict::done);
    CHECK(second.protocol.verdict() == Verdict::refused);
    CHECK(lab.a.protocol.superseded() == claim_first);
    CHECK(lab.record().primary == first.protocol.us().node);
  }
}

TEST_CASE("a swap whose outcome is unknown is asked again until one is done, also if it arrives") {
  for (const bool arrives : {false, true}) {
    Lab lab;
    lab.make_pair();
    lab.pass(300ms);
    lab.a.protocol.alone();
    REQUIRE(lab.a.ask(lab.now));
    if (arrives) lab.witness.arrive("a");
    lab.witness.time_out("a");
    CHECK(lab.a.protocol.verdict() == Verdict::pending);
    CHECK_FALSE(lab.a.protocol.error().empty());
    CHECK_FALSE(lab.a.ask(lab.now));  // Not at once.
    lab.pass(100ms);
    lab.talk(lab.a);
    CHECK(lab.a.protocol.verdict() == Verdict::done);
    CHECK(lab.record().insync.size() == 1);
  }
}

TEST_CASE("a claim that was done and whose answer was lost is known by its term") {
  Lab lab;
  lab.make_pair();
  lab.pass(2'000ms);
  lab.talk(lab.b);
  const Instant sent = lab.now;
  lab.b.protocol.claim({Term{2, 2}});
  REQUIRE(lab.b.ask(lab.now));
  lab.witness.arrive("b");
  lab.witness.time_out("b");
  lab.pass(100ms);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::done);
  CHECK(lab.b.protocol.renewed_at() == sent);
}

TEST_CASE("the answer to an earlier request does not answer the next one") {
  Lab lab;
  lab.make_pair();
  lab.pass(300ms);
  lab.a.protocol.alone();
  lab.talk(lab.a);
  lab.pass(300ms);
  lab.a.protocol.admit(lab.b.protocol.us(), lab.now);
  REQUIRE(lab.a.ask(lab.now));
  lab.a.protocol.alone();  // The standby is lost while it is being admitted.
  lab.witness.deliver();
  CHECK(lab.record().insync.size() == 2);
  CHECK(lab.a.protocol.verdict() == Verdict::pending);
  lab.talk(lab.a);
  CHECK(lab.a.protocol.verdict() == Verdict::done);
  CHECK(lab.record().insync.size() == 1);
}

TEST_CASE("a leader that has been alone for long is not cut off while its standby is admitted") {
  Lab lab;
  lab.make_pair();
  lab.a.protocol.alone();
  lab.talk(lab.a);
  lab.a.protocol.hold();
  lab.pass(60'000ms);
  lab.talk(lab.a);
  CHECK(lab.now - lab.a.protocol.renewed_at() >= 60'000ms);
  lab.a.protocol.admit(lab.b.protocol.us(), lab.now);
  CHECK(lab.a.protocol.renewed_at() == lab.now);
  lab.pass(500ms);  // The witness does not answer: to ask again proves nothing.
  lab.a.protocol.admit(lab.b.protocol.us(), lab.now);
  CHECK(lab.now - lab.a.protocol.renewed_at() == 500ms);
}

TEST_CASE("an operator may lead with whom the witness does not list, in a newer term only") {
  Lab lab;
  lab.make_pair();
  lab.pass(300ms);
  lab.a.protocol.alone();
  lab.talk(lab.a);
  WitnessProtocol::Claim claim{Term{1, 2}};
  claim.forced = true;
  lab.b.protocol.claim(claim);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
  claim.term.counter = 2;
  lab.b.protocol.claim(claim);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::done);
  CHECK(lab.record().insync == std::vector{lab.b.protocol.us()});
}

TEST_CASE("a witness that has lost its data is told anew by the leader, and only when asked to") {
  Lab lab;
  lab.make_pair();
  lab.witness.lose_data();
  lab.pass(300ms);
  lab.talk(lab.a);
  CHECK_FALSE(lab.witness.entry().record);
  CHECK(lab.a.protocol.error().find("witness init") != std::string::npos);
  WitnessRecord record = first_record(lab.a.protocol.us(), lab.a.protocol.ours(), kMode);
  lab.a.protocol.establish(record);
  lab.talk(lab.a);
  CHECK(lab.a.protocol.verdict() == Verdict::done);
  CHECK(lab.a.protocol.error().empty());
  lab.a.protocol.set_urgent(true);
  lab.pass(300ms);
  lab.talk(lab.a);
  CHECK(lab.a.protocol.renewed_at() == lab.now);
}

TEST_CASE("a standby looks now and then, and often when the primary is silent") {
  Lab lab;
  lab.make_pair();
  CHECK_FALSE(lab.b.ask(lab.now));
  lab.pass(999ms);
  CHECK_FALSE(lab.b.ask(lab.now));
  lab.b.protocol.set_urgent(true);
  CHECK(lab.b.ask(lab.now));
  CHECK_FALSE(lab.b.swapped);
}

TEST_CASE("what is offered is claimed by what stands there now, and past renewals") {
  Lab lab;
  lab.make_pair();
  lab.b.protocol.claim(offered_claim());
  REQUIRE(lab.b.ask(lab.now));
  CHECK_FALSE(lab.b.swapped);  // It may have been listed since it looked last.
  lab.witness.deliver();
  lab.pass(300ms);
  lab.a.protocol.set_urgent(true);
  REQUIRE(lab.a.ask(lab.now));
  REQUIRE(lab.b.ask(lab.now));
  lab.witness.deliver("a");
  lab.witness.deliver("b");
  CHECK(lab.b.protocol.verdict() == Verdict::pending);
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::done);
  CHECK(lab.record().primary == "b");
}

TEST_CASE("what is offered is claimed only in the term that it was offered in") {
  Lab lab;
  lab.make_pair();
  lab.a.protocol.claim({Term{2, 1}});  // Its next life.
  lab.talk(lab.a);
  lab.a.protocol.hold();
  lab.a.protocol.admit(lab.b.protocol.us(), lab.now);
  lab.talk(lab.a);
  lab.b.protocol.claim(offered_claim());
  lab.talk(lab.b);
  CHECK(lab.b.protocol.verdict() == Verdict::refused);
  CHECK(lab.record().primary == "a");
}

TEST_CASE("what is offered is refused when the witness does not answer, unless it may be claimed") {
  Lab lab;
  lab.make_pair();
  lab.b.protocol.claim(offered_claim());
  REQUIRE(lab.b.ask(lab.now));
  SUBCASE("it was not asked for yet") {
    lab.witness.time_out("b");
    CHECK(lab.b.protocol.verdict() == Verdict::refused);
  }
  SUBCASE("it may have been done") {
    lab.witness.deliver();
    REQUIRE(lab.b.ask(lab.now));
    REQUIRE(lab.b.swapped);
    lab.witness.time_out("b");
    CHECK(lab.b.protocol.verdict() == Verdict::pending);
    lab.pass(100ms);
    lab.talk(lab.b);
    CHECK(lab.b.protocol.verdict() == Verdict::done);
  }
}

TEST_CASE("a primary adopts the witness over an old record of its pair, but over no other") {
  Lab lab;
  lab.make_pair();
  WitnessProtocol& protocol = lab.b.protocol;
  protocol.set_needs_record(false);
  const auto adopts = [&](Term term, const std::string& standby) {
    protocol.adopt(first_record(protocol.us(), term, kMode), standby);
    lab.pass(1'000ms);
    lab.talk(lab.b);
    return protocol.verdict() == Verdict::done;
  };
  CHECK_FALSE(adopts(Term{5, 2}, "c"));
  CHECK(protocol.error() == kForeignRecord);
  CHECK_FALSE(adopts(Term{0, 2}, "a"));
  CHECK(lab.record().primary == "a");
  CHECK(adopts(Term{5, 2}, "a"));
  CHECK(lab.record().primary == "b");
  CHECK(lab.record().insync.size() == 1);
}
