#include "replication/switchover.hpp"

#include "tests/unit/replication/feed_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Phase = Switchover::Phase;
using Kind = HandOver::Kind;

namespace {

void answer_ping(FeedFixture& fixture) {
  Durable progress = fixture.feed.status(fixture.now).standby;
  progress.ping = fixture.frames<Ping>().back().number;
  fixture.feed.receive(progress, fixture.now);
}

// Paired, with a record that the standby has not acknowledged.
struct Draining : FeedFixture {
  Draining() {
    pair();
    append();
    REQUIRE(feed.begin_switchover(now));
    answer_ping(*this);
  }
};

struct Offered : Draining {
  Offered() {
    acknowledge();
    feed.offer_lead();
    frames();
  }
};

std::string refusal(FeedFixture& fixture) {
  const auto begun = fixture.feed.begin_switchover(fixture.now);
  REQUIRE_FALSE(begun);
  CHECK_FALSE(fixture.feed.switchover().is_under_way());
  return begun.error().text;
}

}  // namespace

TEST_CASE("a switchover needs a standby in sync") {
  FeedFixture fixture;
  CHECK(refusal(fixture) == "No standby is connected.");
  fixture.connect();
  CHECK(refusal(fixture) == "The standby is not in sync: it is 0 records behind.");
  fixture.append();
  CHECK(refusal(fixture) == "The standby is not in sync: it is 1 records behind.");
  fixture.acknowledge();
  fixture.feed.confirm_change(fixture.now);
  CHECK(fixture.feed.begin_switchover(fixture.now));
  const auto again = fixture.feed.begin_switchover(fixture.now);
  REQUIRE_FALSE(again);
  CHECK(again.error().text == "A switchover is already in progress.");
}

TEST_CASE("the standby is offered the lead when it has all records and no output waits") {
  Draining fixture;
  CHECK(fixture.feed.switchover_phase() == Phase::draining);
  CHECK(fixture.feed.switchover().is_under_way());
  CHECK_FALSE(fixture.feed.switchover().has_offered_lead());
  fixture.feed.await({UINT64_MAX, UINT64_MAX, fixture.log.end().lsn});
  fixture.acknowledge(fixture.log.end().lsn, fixture.log.end().lsn, 0);
  CHECK(fixture.feed.switchover_phase() == Phase::draining);
  fixture.feed.await({});
  CHECK(fixture.feed.switchover_phase() == Phase::drained);
  fixture.feed.offer_lead();
  CHECK(fixture.feed.switchover().has_offered_lead());
  const auto offers = fixture.frames<HandOver>();
  REQUIRE(offers.size() == 1);
  CHECK(offers[0].kind == Kind::offered);
  CHECK(offers[0].end == fixture.log.end());
}

TEST_CASE("the lead is offered only over a link that has just responded") {
  FeedFixture fixture;
  fixture.pair();
  REQUIRE(fixture.feed.begin_switchover(fixture.now));
  CHECK(fixture.feed.switchover_phase() == Phase::draining);
  answer_ping(fixture);
  CHECK(fixture.feed.switchover_phase() == Phase::drained);
}

TEST_CASE("what is sealed meanwhile goes to the standby too before it is asked") {
  Draining fixture;
  fixture.acknowledge();
  CHECK(fixture.feed.switchover_phase() == Phase::drained);
  fixture.append();
  CHECK(fixture.feed.switchover_phase() == Phase::draining);
}

TEST_CASE("a standby that takes over says where it begins") {
  Offered fixture;
  const Position begin{{3, 2}, 6, 77};
  fixture.feed.receive(HandOver{Kind::taken, begin, {}}, fixture.now);
  CHECK(fixture.feed.switchover_phase() == Phase::accepted);
  CHECK(fixture.feed.switchover().successor_begin() == begin);
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.feed.switchover_phase() == Phase::accepted);
  CHECK_FALSE(fixture.feed.switchover().take_failure());
  CHECK(fixture.feed.take_alarms().empty());
}

TEST_CASE("a standby that declines leaves all as it was") {
  Offered fixture;
  fixture.feed.receive(HandOver{Kind::declined, fixture.log.end(), "it is busy"}, fixture.now);
  CHECK_FALSE(fixture.feed.switchover().is_under_way());
  CHECK(fixture.feed.switchover().take_failure() == "The standby did not take over: it is busy");
  CHECK_FALSE(fixture.feed.switchover().take_failure());
  fixture.append();
  fixture.acknowledge();
  CHECK(fixture.feed.committed() == fixture.log.end().lsn);
}

TEST_CASE("an offer stands when the standby is lost, because it may have been taken") {
  Offered fixture;
  SUBCASE("by its connection") {
    fixture.feed.disconnected(fixture.now);
  }
  SUBCASE("by its silence") {
    fixture.pass(2'500ms);
  }
  CHECK(fixture.feed.switchover().has_offered_lead());
  CHECK(fixture.feed.take_alarms().size() == 1);
  CHECK(fixture.feed.quorum().wanted_change() == QuorumChange::alone);
  CHECK(fixture.feed.switchover().take_failure().value_or("").starts_with(
      "It is not known whether the standby is the primary now"));
}

TEST_CASE("a switchover without an offer ends with its standby, or when it takes too long") {
  Draining fixture;
  SUBCASE("lost") {
    fixture.feed.disconnected(fixture.now);
  }
  SUBCASE("slow") {
    fixture.acknowledge();
    fixture.feed.await({UINT64_MAX, UINT64_MAX, fixture.log.end().lsn + 1});
    for (int i = 0; i < 30; ++i) {
      fixture.pass(100ms);
      fixture.acknowledge();
    }
  }
  CHECK_FALSE(fixture.feed.switchover().is_under_way());
  CHECK(fixture.feed.switchover().take_failure().value_or("").starts_with(
      "This node remains the primary: "));
}

TEST_CASE("the standby's operator may ask, and learns why not") {
  FeedFixture fixture;
  fixture.connect();
  fixture.frames();
  fixture.feed.receive(HandOver{Kind::asked, fixture.log.end(), {}}, fixture.now);
  CHECK(fixture.feed.switchover().take_request());
  CHECK_FALSE(fixture.feed.switchover().take_request());
  fixture.feed.refuse_switchover("not now");
  const auto refusals = fixture.frames<HandOver>();
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].kind == Kind::refused);
  CHECK(refusals[0].text == "not now");
}

TEST_CASE("an answer to no offer ends the link") {
  FeedFixture fixture;
  fixture.pair();
  fixture.feed.receive(HandOver{Kind::taken, fixture.log.end(), {}}, fixture.now);
  CHECK(fixture.feed.take_hang_up());
  CHECK_FALSE(fixture.feed.switchover().is_under_way());
}

TEST_CASE("only an offer is accepted or declined") {
  Switchover switchover;
  const HandOver taken{Kind::taken, {}, {}};
  CHECK_FALSE(switchover.receive(taken));
  switchover.begin(Instant{1});
  CHECK_FALSE(switchover.receive(taken));
  CHECK_FALSE(switchover.receive({Kind::declined, {}, {}}));
  switchover.offer();
  CHECK_FALSE(switchover.receive({Kind::offered, {}, {}}));
  CHECK(switchover.receive(taken));
  CHECK_FALSE(switchover.receive(taken));
  CHECK(switchover.phase() == Phase::accepted);
}

TEST_CASE("a standby that is about to exit is not admitted, so its end holds up no commit") {
  FeedFixture fixture;
  fixture.connect();
  fixture.feed.set_standby_leaves(true);
  fixture.acknowledge();
  fixture.pass(100ms);
  fixture.append();
  CHECK(fixture.feed.committed() == fixture.log.end().lsn);
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.wanted_change() == QuorumChange::none);
  CHECK(fixture.feed.take_alarms().empty());
  fixture.connect();
  fixture.acknowledge();
  CHECK(fixture.wanted_change() == QuorumChange::pair);
}
