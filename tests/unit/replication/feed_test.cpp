#include "replication/feed.hpp"

#include "tests/unit/replication/feed_fixture.hpp"

#include <string>
#include <variant>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Phase = Feed::Phase;
using Method = Welcome::Method;

namespace {

// The log of a standby that has ours up to `fork` and then `tail` records of its own.
Hello diverged(const FeedFixture& fixture, Lsn fork, Lsn tail, Lsn tables_at) {
  SampleLog other;
  other.begin_term({1, 1});
  while (other.end().lsn < fork) other.add_idle();
  REQUIRE(other.end() == fixture.log.position(fork));
  for (Lsn i = 0; i < tail; ++i) other.add_other();
  Hello hello = fixture.hello(fork);
  hello.end = other.end();
  hello.tables_at = tables_at;
  return hello;
}

void check_snapshot(FeedFixture& fixture, Lsn fork) {
  const Welcome welcome = fixture.welcome();
  CHECK(welcome.method == Method::snapshot);
  CHECK(welcome.lsn == fork);
  CHECK(fixture.feed.status(fixture.now).phase == Phase::snapshot);
  CHECK(std::holds_alternative<OpenSnapshot>(fixture.request().what));
}

}  // namespace

TEST_CASE("a standby whose log ends where ours does is streamed to") {
  FeedFixture fixture;
  fixture.connect();
  const Welcome welcome = fixture.welcome();
  CHECK(welcome.method == Method::stream);
  CHECK(welcome.lsn == 5);
  CHECK(welcome.term == Term{2, 1});
  CHECK(welcome.end == fixture.log.end());
  CHECK(welcome.committed == 4);
  CHECK(fixture.feed.take_requests().empty());
  fixture.append();
  const auto records = fixture.frames<Records>();
  REQUIRE(records.size() == 1);
  CHECK(records[0].first == 5);
  CHECK(records[0].records == fixture.log.bytes(5, 5));
}

TEST_CASE("a standby that is behind gets the records behind its own, which prove its chain") {
  FeedFixture fixture;
  fixture.append();
  SUBCASE("from memory") {
    fixture.connect(fixture.hello(3));
    CHECK(fixture.feed.take_requests().empty());
    const auto frames = fixture.frames();
    REQUIRE(frames.size() == 2);
    CHECK(std::get<Welcome>(frames[0]).lsn == 4);
    CHECK(std::get<Records>(frames[1]).first == 4);
    CHECK(std::get<Records>(frames[1]).records == fixture.log.bytes(4, 5));
    CHECK(fixture.feed.status(fixture.now).phase == Phase::streaming);
  }
  SUBCASE("from the log") {
    fixture.connect(fixture.hello(1));
    CHECK(fixture.frames().empty());
    const FeedRequest request = fixture.request();
    CHECK(std::get<ReadLog>(request.what).from == 2);
    CHECK(fixture.feed.status(fixture.now).phase == Phase::probing);
    fixture.answer_log(2, 2);
    const Welcome welcome = fixture.welcome();
    CHECK(welcome.method == Method::stream);
    CHECK(welcome.lsn == 2);
  }
}

TEST_CASE("a standby without a log is streamed to from the first record, while that is held") {
  FeedFixture fixture;
  fixture.connect(Hello{});
  CHECK(std::get<ReadLog>(fixture.request().what).from == 1);
  fixture.answer_log(1, 1);
  CHECK(fixture.welcome().method == Method::stream);
}

TEST_CASE("a standby that needs what the log has lost gets a snapshot") {
  FeedFixture fixture;
  SUBCASE("as is known at once") {
    fixture.connect(fixture.hello(1), 3);
    check_snapshot(fixture, 1);
  }
  SUBCASE("as is found when the log is read") {
    fixture.connect(fixture.hello(1), 1);
    (void)fixture.request();
    fixture.answer(LogPiece{2, {}});
    check_snapshot(fixture, 1);
  }
  SUBCASE("and without a log it is no other") {
    fixture.connect(Hello{}, 2);
    check_snapshot(fixture, 0);
  }
}

TEST_CASE("the log still holds the record behind the standby's: no snapshot is needed") {
  FeedFixture fixture;
  fixture.connect(fixture.hello(1), 2);
  CHECK(std::get<ReadLog>(fixture.request().what).from == 2);
}

TEST_CASE("a tail that is not in our log is to be cut off") {
  FeedFixture fixture;
  fixture.connect(diverged(fixture, 3, 2, 3));
  const Welcome welcome = fixture.welcome();
  CHECK(welcome.method == Method::cut);
  CHECK(welcome.lsn == 3);
  CHECK(fixture.feed.take_requests().empty());
  CHECK(fixture.frames<Records>().empty());
}

TEST_CASE("a tail that the standby's tables hold already cannot be cut off: it gets a snapshot") {
  FeedFixture fixture;
  fixture.connect(diverged(fixture, 3, 2, 4));
  check_snapshot(fixture, 3);
}

TEST_CASE("a tail is not cut off when the log behind the fork is not held any more") {
  FeedFixture fixture;
  fixture.connect(diverged(fixture, 3, 2, 3), 5);
  check_snapshot(fixture, 3);
}

TEST_CASE("a standby of an older term that led in it is cut to where the terms part") {
  FeedFixture fixture;
  Hello hello = diverged(fixture, 3, 1, 2);
  SampleLog other;
  other.begin_term({1, 1});
  other.add_idle();
  other.add_idle();
  other.begin_term({1, 2});
  hello.end = other.end();
  hello.history = other.history(4);
  hello.term_seen = {1, 2};
  fixture.connect(hello);
  const Welcome welcome = fixture.welcome();
  CHECK(welcome.method == Method::cut);
  CHECK(welcome.lsn == 3);
}

TEST_CASE("another log at the same position is an alarm, and a snapshot replaces it") {
  FeedFixture fixture;
  SUBCASE("at the end of ours") {
    Hello hello = fixture.hello(4);
    ++hello.end.chain;
    fixture.connect(hello);
  }
  SUBCASE("before a record that is in memory") {
    Hello hello = fixture.hello(3);
    ++hello.end.chain;
    fixture.connect(hello);
  }
  SUBCASE("before a record that has to be read") {
    Hello hello = fixture.hello(2);
    ++hello.end.chain;
    fixture.connect(hello);
    (void)fixture.request();
    fixture.answer_log(3, 3);
  }
  check_snapshot(fixture, 0);
  const auto alarms = fixture.feed.take_alarms();
  REQUIRE(alarms.size() == 1);
  CHECK(alarms[0].find("differs at position") != std::string::npos);
}

TEST_CASE("a record that cannot be opened does not prove the standby's chain") {
  FeedFixture fixture;
  fixture.connect(fixture.hello(2));
  (void)fixture.request();
  fixture.answer(LogPiece{3, {"damaged"}});
  check_snapshot(fixture, 0);
}

TEST_CASE("a standby that wants a snapshot gets one, whatever its log says") {
  FeedFixture fixture;
  Hello hello = fixture.hello(4);
  hello.wants_snapshot = true;
  fixture.connect(hello);
  check_snapshot(fixture, 4);
}

TEST_CASE("a node that has seen a newer term is not served, and this one steps down") {
  FeedFixture fixture;
  Hello hello = fixture.hello(4);
  hello.term_seen = {2, 2};
  hello.is_primary = true;
  fixture.connect(hello);
  const auto refused = fixture.frames<Refused>();
  REQUIRE(refused.size() == 1);
  CHECK(refused[0].why == Refused::Why::not_primary);
  CHECK(fixture.feed.superseded_by() == Term{2, 2});
  CHECK(fixture.feed.take_hang_up().has_value());
  CHECK(fixture.feed.status(fixture.now).phase == Phase::absent);
  SUBCASE("nothing more is committed") {
    const Lsn before = fixture.feed.committed();
    fixture.append();
    CHECK(fixture.feed.committed() == before);
  }
  SUBCASE("nobody is served any more") {
    fixture.connect();
    CHECK(fixture.frames<Refused>().size() == 1);
    CHECK(fixture.frames<Welcome>().empty());
  }
}

TEST_CASE("a primary that learns of a newer term does not ask to go on alone") {
  FeedFixture fixture;
  fixture.pair();
  fixture.append();
  Hello hello = fixture.hello(4);
  hello.term_seen = {3, 2};
  fixture.connect(hello);
  CHECK(fixture.wanted_change() == QuorumChange::none);
  fixture.feed.confirm_change(fixture.now);
  fixture.feed.local(5, 5);
  CHECK(fixture.feed.committed() == 4);
}

TEST_CASE("a primary of an older term is told that it is over") {
  FeedFixture fixture;
  Hello hello = fixture.hello(3);
  hello.is_primary = true;
  fixture.connect(hello);
  const auto refused = fixture.frames<Refused>();
  REQUIRE(refused.size() == 1);
  CHECK(refused[0].why == Refused::Why::superseded);
  CHECK(refused[0].term == Term{2, 1});
  CHECK(refused[0].end == fixture.log.end());
  CHECK_FALSE(fixture.feed.superseded_by().has_value());
  CHECK(fixture.feed.take_hang_up().has_value());
}

TEST_CASE("a standby of a lower feature level is refused with a sentence, a newer one is not") {
  FeedFixture fixture;
  Hello hello = fixture.hello(4);
  hello.feature_level = kFeatureLevel - 1;
  fixture.connect(hello);
  const auto refused = fixture.frames<Refused>();
  REQUIRE(refused.size() == 1);
  CHECK(refused[0].why == Refused::Why::feature_level);
  CHECK(refused[0].text.find("upgrade") != std::string::npos);
  CHECK(fixture.feed.take_hang_up().has_value());
  hello.feature_level = kFeatureLevel + 1;
  fixture.connect(hello);
  CHECK(fixture.welcome().method == Method::stream);
}

TEST_CASE("what comes behind a refusal is not looked at") {
  FeedFixture fixture;
  Hello hello = fixture.hello(4);
  hello.feature_level = kFeatureLevel - 1;
  fixture.connect(hello);
  fixture.frames();
  (void)fixture.feed.take_hang_up();
  fixture.acknowledge(90);
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
  fixture.append();
  CHECK(fixture.frames().empty());
  CHECK(fixture.wanted_change() == QuorumChange::none);
}

TEST_CASE("a frame that is the primary's to send ends the link") {
  FeedFixture fixture;
  fixture.connect();
  fixture.feed.receive(Ping{}, fixture.now);
  CHECK(fixture.feed.take_hang_up().has_value());
  CHECK(fixture.feed.status(fixture.now).phase == Phase::absent);
}

TEST_CASE("an acknowledgement that cannot be true ends the link and commits nothing") {
  Durable durable;
  SUBCASE("of what was not sent") {
    durable = {5, 4, 4};
  }
  SUBCASE("of more written than received") {
    durable = {4, 5, 4};
  }
  SUBCASE("of more flushed than written") {
    durable = {4, 4, 5};
  }
  FeedFixture fixture;
  fixture.pair();
  fixture.feed.receive(durable, fixture.now);
  CHECK(fixture.feed.take_hang_up().has_value());
  CHECK(fixture.feed.status(fixture.now).phase == Phase::absent);
  CHECK(fixture.wanted_change() == QuorumChange::alone);
  fixture.append();
  CHECK(fixture.feed.committed() == 4);
}

TEST_CASE("the standby's finding that it differs is an alarm") {
  FeedFixture fixture;
  fixture.connect();
  fixture.feed.receive(Differs{4, "the digest is another one"}, fixture.now);
  const auto alarms = fixture.feed.take_alarms();
  REQUIRE(alarms.size() == 1);
  CHECK(alarms[0].find("the digest is another one") != std::string::npos);
}

TEST_CASE("a node without a peer keeps no records in memory and commits by its own disk") {
  ReplicationConfig config = feed_config();
  config.peer.clear();
  FeedFixture fixture(config);
  fixture.append();
  CHECK(fixture.feed.committed() == 5);
  CHECK(fixture.feed.needed_from() == UINT64_MAX);
  CHECK(fixture.feed.next_due().is_never());
  fixture.connect(fixture.hello(4));  // Nobody can; but if, it is read from the log.
  CHECK(std::get<ReadLog>(fixture.request().what).from == 5);
}

TEST_CASE("what the status says of a standby that streams") {
  FeedFixture fixture;
  fixture.connect(fixture.hello(3));
  fixture.append(1'000);
  fixture.append(1'000);
  fixture.acknowledge(4, 4, 3);
  const Feed::Status status = fixture.feed.status(fixture.now);
  CHECK(status.phase == Phase::streaming);
  CHECK(status.standby == Durable{4, 4, 3});
  CHECK(status.lag_records == 2);
  CHECK(status.lag_bytes ==
        fixture.log.records[4].bytes.size() + fixture.log.records[5].bytes.size());
  fixture.acknowledge(6);
  CHECK(fixture.feed.status(fixture.now).lag_bytes == 0);
  CHECK(fixture.feed.status(fixture.now).lag_records == 0);
}

TEST_CASE("a standby that is busy with pages gets five time-outs, but its disk gets only one") {
  // Returns when the standby is lost. It answers each ping, and takes the record at `taken_after`.
  const auto lost_after = [](Milliseconds taken_after, std::uint32_t sessions = 0) {
    FeedFixture fixture;
    fixture.pair();
    for (std::uint32_t id = 1; id <= sessions; ++id)
      fixture.log.state.apply(
          SessionOpened{SessionId{id}, std::to_string(id), "", 60, fixture.now, true});
    const Lsn before = fixture.log.end().lsn;
    const Instant began = fixture.now;
    fixture.append();
    while (!fixture.feed.take_hang_up() && fixture.now - began < 60s) {
      const Lsn received = fixture.now - began < taken_after ? before : before + 1;
      for (const Ping& ping : fixture.frames<Ping>())
        fixture.feed.receive(Durable{received, before, before, ping.number}, fixture.now);
      fixture.pass(10ms);
    }
    return fixture.now - began;
  };
  for (Milliseconds busy = 0ms; busy < 12s; busy += 370ms) {
    CAPTURE(busy.count());
    const Milliseconds expected = std::min<Milliseconds>(busy + 2s, 10s);
    CHECK(lost_after(busy) <= expected);
    CHECK(lost_after(busy) >= expected - 500ms);  // The distance between two pings, at most.
  }
  CHECK(lost_after(60s, 20'000) == 11s);  // Its work grows with the number of sessions.
  CHECK(lost_after(0s, 20'000) <= 2s);
}
