#include "replication/switchover.hpp"

#include "tests/replication/feed_lab.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Phase = Switchover::Phase;
using Kind = HandOver::Kind;

namespace {

void answer_ping(FeedLab& lab) {
  Durable progress = lab.feed.status(lab.now).standby;
  progress.ping = lab.frames<Ping>().back().number;
  lab.feed.receive(progress, lab.now);
}

// Paired, with a record that the standby has not acknowledged.
struct Draining : FeedLab {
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

std::string refusal(FeedLab& lab) {
  const auto begun = lab.feed.begin_switchover(lab.now);
  REQUIRE_FALSE(begun);
  CHECK_FALSE(lab.feed.switchover().is_under_way());
  return begun.error().text;
}

}  // namespace

TEST_CASE("a switchover needs a standby in sync") {
  FeedLab lab;
  CHECK(refusal(lab) == "No standby is connected.");
  lab.connect();
  CHECK(refusal(lab) == "The standby is not in sync: it is 0 records behind.");
  lab.append();
  CHECK(refusal(lab) == "The standby is not in sync: it is 1 records behind.");
  lab.acknowledge();
  lab.feed.confirm_change(lab.now);
  CHECK(lab.feed.begin_switchover(lab.now));
  const auto again = lab.feed.begin_switchover(lab.now);
  REQUIRE_FALSE(again);
  CHECK(again.error().text == "A switchover is already in progress.");
}

TEST_CASE("the standby is offered the lead when it has all records and no output waits") {
  Draining lab;
  CHECK(lab.feed.switchover_phase() == Phase::draining);
  CHECK(lab.feed.switchover().is_under_way());
  CHECK_FALSE(lab.feed.switchover().has_offered_lead());
  lab.feed.await({UINT64_MAX, UINT64_MAX, lab.log.end().lsn});
  lab.acknowledge(lab.log.end().lsn, lab.log.end().lsn, 0);
  CHECK(lab.feed.switchover_phase() == Phase::draining);
  lab.feed.await({});
  CHECK(lab.feed.switchover_phase() == Phase::drained);
  lab.feed.offer_lead();
  CHECK(lab.feed.switchover().has_offered_lead());
  const auto offers = lab.frames<HandOver>();
  REQUIRE(offers.size() == 1);
  CHECK(offers[0].kind == Kind::offered);
  CHECK(offers[0].end == lab.log.end());
}

TEST_CASE("the lead is offered only over a link that has just responded") {
  FeedLab lab;
  lab.pair();
  REQUIRE(lab.feed.begin_switchover(lab.now));
  CHECK(lab.feed.switchover_phase() == Phase::draining);
  answer_ping(lab);
  CHECK(lab.feed.switchover_phase() == Phase::drained);
}

TEST_CASE("what is sealed meanwhile goes to the standby too before it is asked") {
  Draining lab;
  lab.acknowledge();
  CHECK(lab.feed.switchover_phase() == Phase::drained);
  lab.append();
  CHECK(lab.feed.switchover_phase() == Phase::draining);
}

TEST_CASE("a standby that takes over says where it begins") {
  Offered lab;
  const Position begin{{3, 2}, 6, 77};
  lab.feed.receive(HandOver{Kind::taken, begin, {}}, lab.now);
  CHECK(lab.feed.switchover_phase() == Phase::accepted);
  CHECK(lab.feed.switchover().successor_begin() == begin);
  lab.feed.disconnected(lab.now);
  CHECK(lab.feed.switchover_phase() == Phase::accepted);
  CHECK_FALSE(lab.feed.switchover().take_failure());
  CHECK(lab.feed.take_alarms().empty());
}

TEST_CASE("a standby that declines leaves all as it was") {
  Offered lab;
  lab.feed.receive(HandOver{Kind::declined, lab.log.end(), "it is busy"}, lab.now);
  CHECK_FALSE(lab.feed.switchover().is_under_way());
  CHECK(lab.feed.switchover().take_failure() == "The standby did not take over: it is busy");
  CHECK_FALSE(lab.feed.switchover().take_failure());
  lab.append();
  lab.acknowledge();
  CHECK(lab.feed.committed() == lab.log.end().lsn);
}

TEST_CASE("an offer stands when the standby is lost, because it may have been taken") {
  Offered lab;
  SUBCASE("by its connection") {
    lab.feed.disconnected(lab.now);
  }
  SUBCASE("by its silence") {
    lab.pass(2'500ms);
  }
  CHECK(lab.feed.switchover().has_offered_lead());
  CHECK(lab.feed.take_alarms().size() == 1);
  CHECK(lab.feed.quorum().wanted_change() == QuorumChange::alone);
  CHECK(lab.feed.switchover().take_failure().value_or("").starts_with(
      "It is not known whether the standby is the primary now"));
}

TEST_CASE("a switchover without an offer ends with its standby, or when it takes too long") {
  Draining lab;
  SUBCASE("lost") {
    lab.feed.disconnected(lab.now);
  }
  SUBCASE("slow") {
    lab.acknowledge();
    lab.feed.await({UINT64_MAX, UINT64_MAX, lab.log.end().lsn + 1});
    for (int i = 0; i < 30; ++i) {
      lab.pass(100ms);
      lab.acknowledge();
    }
  }
  CHECK_FALSE(lab.feed.switchover().is_under_way());
  CHECK(lab.feed.switchover().take_failure().value_or("").starts_with(
      "This node remains the primary: "));
}

TEST_CASE("the standby's operator may ask, and learns why not") {
  FeedLab lab;
  lab.connect();
  lab.frames();
  lab.feed.receive(HandOver{Kind::asked, lab.log.end(), {}}, lab.now);
  CHECK(lab.feed.switchover().take_request());
  CHECK_FALSE(lab.feed.switchover().take_request());
  lab.feed.refuse_switchover("not now");
  const auto refusals = lab.frames<HandOver>();
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].kind == Kind::refused);
  CHECK(refusals[0].text == "not now");
}

TEST_CASE("an answer to no offer ends the link") {
  FeedLab lab;
  lab.pair();
  lab.feed.receive(HandOver{Kind::taken, lab.log.end(), {}}, lab.now);
  CHECK(lab.feed.take_hang_up());
  CHECK_FALSE(lab.feed.switchover().is_under_way());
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
  FeedLab lab;
  lab.connect();
  lab.feed.set_standby_leaves(true);
  lab.acknowledge();
  lab.pass(100ms);
  lab.append();
  CHECK(lab.feed.committed() == lab.log.end().lsn);
  lab.feed.disconnected(lab.now);
  CHECK(lab.wanted_change() == QuorumChange::none);
  CHECK(lab.feed.take_alarms().empty());
  lab.connect();
  lab.acknowledge();
  CHECK(lab.wanted_change() == QuorumChange::pair);
}
