#include "replication/log_stream.hpp"

#include "tests/unit/replication/feed_fixture.hpp"
#include "tests/unit/storage/state/mutations.hpp"

#include <string>
#include <variant>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Phase = Feed::Phase;

namespace {

constexpr std::size_t kMegabyte = 1U << 20U;

std::uint64_t bytes_of(const std::vector<Records>& frames) {
  std::uint64_t bytes = 0;
  for (const Records& frame : frames)
    for (const RecordBytes& record : frame.records) bytes += record.size();
  return bytes;
}

// The records that were sent are those behind `last`, without a gap; moves `last`.
void check_follow(const FeedFixture& fixture, const std::vector<Records>& frames, Lsn& last) {
  for (const Records& frame : frames) {
    CHECK(frame.first == last + 1);
    last += frame.records.size();
    CHECK(frame.records == fixture.log.bytes(frame.first, last));
  }
}

}  // namespace

TEST_CASE("at most about 8 MB are sent and not received, the rest waits") {
  FeedFixture fixture;
  fixture.connect();
  fixture.frames();
  for (int i = 0; i < 20; ++i) fixture.append(kMegabyte);
  Lsn last = 4;
  const auto first = fixture.frames<Records>();
  check_follow(fixture, first, last);
  CHECK(bytes_of(first) >= 8 * kMegabyte);
  CHECK(bytes_of(first) < 10 * kMegabyte);
  CHECK(fixture.feed.status(fixture.now).lag_bytes > 20 * kMegabyte);
  CHECK(fixture.feed.status(fixture.now).lag_records == 20);
  SUBCASE("what was received makes room for as much") {
    fixture.acknowledge(last - 3, 4, 4);
    const auto next = fixture.frames<Records>();
    CHECK(bytes_of(next) > 4 * kMegabyte);
    CHECK(bytes_of(next) < 6 * kMegabyte);
    check_follow(fixture, next, last);
  }
  SUBCASE("all of it comes in the end, once and in order") {
    while (last < fixture.log.end().lsn) {
      fixture.acknowledge(last);
      const auto next = fixture.frames<Records>();
      REQUIRE_FALSE(next.empty());
      check_follow(fixture, next, last);
    }
    fixture.acknowledge(last);
    CHECK(fixture.frames<Records>().empty());
    CHECK(fixture.feed.status(fixture.now).phase == Phase::streaming);
  }
}

TEST_CASE("small records go together, about a megabyte a frame") {
  FeedFixture fixture;
  for (int i = 0; i < 300; ++i) fixture.append(10'000);
  fixture.connect(fixture.hello(3));
  const auto frames = fixture.frames<Records>();
  CHECK(frames.size() == 3);
  Lsn last = 3;
  check_follow(fixture, frames, last);
  CHECK(last == fixture.log.end().lsn);
}

TEST_CASE("records say how far the log is committed, and whether the disk is waited for") {
  FeedFixture fixture(feed_config(ReplicationMode::flushed));
  fixture.connect();
  fixture.append();
  fixture.append();
  const auto frames = fixture.frames<Records>();
  REQUIRE(frames.size() == 2);
  CHECK(frames[0].committed == 4);
  CHECK(frames[1].committed == 5);
  CHECK(frames[0].flush);
  FeedFixture other;
  other.connect();
  other.append();
  const auto written = other.frames<Records>();
  REQUIRE(written.size() == 1);
  CHECK_FALSE(written[0].flush);
}

TEST_CASE("records that have left the memory are read from the log, a piece at a time") {
  FeedFixture fixture;
  for (int i = 0; i < 40; ++i) fixture.append(kMegabyte);  // More than is kept in memory.
  fixture.connect(fixture.hello(4));
  (void)fixture.request();
  fixture.answer_log(5, 5);
  CHECK(fixture.welcome().lsn == 5);
  CHECK(fixture.feed.status(fixture.now).phase == Phase::catching_up);
  CHECK(std::get<ReadLog>(fixture.request().what).from == 5);
  Lsn last = 4;
  SUBCASE("until memory holds the next one") {
    int pieces = 0;
    Lsn from = 5;
    while (fixture.feed.status(fixture.now).phase == Phase::catching_up) {
      REQUIRE(++pieces < 40);
      fixture.answer_log(from, from);
      check_follow(fixture, fixture.frames<Records>(), last);
      fixture.acknowledge(last);
      check_follow(fixture, fixture.frames<Records>(), last);
      const auto requests = fixture.feed.take_requests();
      if (requests.empty()) continue;
      REQUIRE(requests.size() == 1);
      from = std::get<ReadLog>(requests[0].what).from;
      CHECK(from == last + 1);
    }
    CHECK(pieces > 5);
    CHECK(pieces < 15);
    while (last < fixture.log.end().lsn) {
      fixture.acknowledge(last);
      check_follow(fixture, fixture.frames<Records>(), last);
    }
    CHECK(last == 44);
  }
  SUBCASE("and no more than the window takes") {
    for (Lsn lsn = 5; lsn < 13; ++lsn) {
      fixture.answer_log(lsn, lsn);
      if (lsn < 12) (void)fixture.request();
    }
    check_follow(fixture, fixture.frames<Records>(), last);
    CHECK(last == 12);
    CHECK(fixture.feed.take_requests().empty());
    fixture.acknowledge(5);
    CHECK(std::get<ReadLog>(fixture.request().what).from == 13);
  }
  SUBCASE("a piece that has come already is not sent twice") {
    fixture.answer_log(5, 7);
    check_follow(fixture, fixture.frames<Records>(), last);
    (void)fixture.request();
    fixture.answer_log(5, 7);
    CHECK(fixture.frames<Records>().empty());
    CHECK(std::get<ReadLog>(fixture.request().what).from == 8);
  }
  SUBCASE("if they are gone meanwhile, the link ends") {
    fixture.answer(LogPiece{5, {}});
    CHECK(fixture.feed.take_hang_up().has_value());
    CHECK(fixture.feed.status(fixture.now).phase == Phase::absent);
  }
  SUBCASE("if they cannot be read, the link ends, and the next one gets a snapshot") {
    fixture.answer(ReadFailed{"a bad block"});
    CHECK(fixture.feed.take_hang_up().has_value());
    REQUIRE(fixture.feed.take_alarms().size() == 1);
    fixture.frames();
    fixture.connect(fixture.hello(4));
    CHECK(fixture.welcome().method == Welcome::Method::snapshot);
  }
}

TEST_CASE("a standby whose first missing record cannot be read gets a snapshot at once") {
  FeedFixture fixture;
  fixture.connect(fixture.hello(1));
  (void)fixture.request();
  fixture.answer(ReadFailed{"a bad block"});
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
  const Welcome welcome = fixture.welcome();
  CHECK(welcome.method == Welcome::Method::snapshot);
  CHECK(welcome.lsn == 1);
  CHECK(fixture.feed.take_alarms().size() == 1);
}

TEST_CASE("answers to the question of an earlier link are ignored") {
  FeedFixture fixture;
  fixture.connect(fixture.hello(1));
  (void)fixture.request();
  SUBCASE("of one that was lost") {
    fixture.feed.disconnected(fixture.now);
    fixture.answer_log(2, 2);
    CHECK(fixture.frames<Welcome>().empty());
    CHECK(fixture.feed.status(fixture.now).phase == Phase::absent);
  }
  SUBCASE("of one that another has replaced") {
    const std::uint64_t old = fixture.link;
    fixture.connect(fixture.hello(2));
    (void)fixture.request();
    CHECK(fixture.link != old);
    fixture.feed.on_response({old, LogPiece{2, fixture.log.bytes(2, 2)}}, fixture.now);
    CHECK(fixture.frames<Welcome>().empty());
    fixture.answer_log(3, 3);
    CHECK(fixture.welcome().lsn == 3);
  }
}

TEST_CASE("a record that the disk has not taken is not asked for") {
  FeedFixture fixture;
  fixture.connect(fixture.hello(4));
  fixture.frames();
  const auto append_unwritten = [&] {
    fixture.feed.append(fixture.log.add_idle(10 * kMegabyte), fixture.now);
  };
  for (int i = 0; i < 8; ++i) append_unwritten();  // One is sent, the first ones leave the memory.
  fixture.acknowledge(5);
  CHECK(fixture.feed.take_requests().empty());
  CHECK(fixture.feed.status(fixture.now).phase == Phase::catching_up);
  fixture.feed.local(12, 4);
  fixture.pass(500ms);
  CHECK(std::get<ReadLog>(fixture.request().what).from == 6);
}

TEST_CASE("the log is kept from where the standby may begin again") {
  FeedFixture fixture;
  CHECK(fixture.feed.needed_from() == UINT64_MAX);
  fixture.connect(fixture.hello(1));
  CHECK(fixture.feed.needed_from() == 2);  // While it is probed.
  (void)fixture.request();
  fixture.answer_log(2, 2);
  (void)fixture.request();
  CHECK(fixture.feed.needed_from() == 2);
  fixture.answer_log(2, 3);
  CHECK(fixture.feed.status(fixture.now).phase == Phase::streaming);
  CHECK(fixture.feed.needed_from() == 2);  // Sent, and perhaps lost with the link.
  fixture.acknowledge(3, 3, 3);
  CHECK(fixture.feed.needed_from() == 4);
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.feed.needed_from() == 4);
}

TEST_CASE("of two standbys the later one is served, and what was under way to the other is not") {
  FeedFixture fixture;
  fixture.connect(fixture.hello(4));
  fixture.append();
  fixture.connect(fixture.hello(3));
  const auto frames = fixture.frames();
  REQUIRE(frames.size() == 2);
  CHECK(std::get<Welcome>(frames[0]).lsn == 4);
  CHECK(std::get<Records>(frames[1]).first == 4);
  CHECK(fixture.feed.status(fixture.now).lag_records == 2);
}

TEST_CASE("records that were in flight on a lost link do not count against the next link") {
  FeedFixture fixture;
  for (int link = 0; link < 5; ++link) {
    fixture.connect();
    fixture.acknowledge();
    CHECK(fixture.feed.status(fixture.now).lag_bytes == 0);
    fixture.append(1'000);
    CHECK(fixture.feed.status(fixture.now).lag_bytes >= 1'000);
    fixture.feed.disconnected(fixture.now);
  }
}

TEST_CASE("the lag in time is the age of the oldest record that is not acknowledged") {
  FeedFixture fixture;  // Of mode written.
  const auto lag = [&] { return fixture.feed.status(fixture.now).lag_time; };
  fixture.append();
  CHECK(lag() == 0ms);  // Nobody is there.
  fixture.connect();
  fixture.acknowledge();
  CHECK(lag() == 0ms);
  fixture.append();
  fixture.now += 30ms;
  const Lsn first = fixture.log.end().lsn;
  fixture.append();
  fixture.now += 20ms;
  CHECK(lag() == 50ms);
  fixture.acknowledge(first, first - 1, first - 1);  // Received is not written.
  CHECK(lag() == 50ms);
  fixture.acknowledge(first);
  CHECK(lag() == 20ms);
  fixture.acknowledge();
  CHECK(lag() == 0ms);
}

TEST_CASE("a digest stands right behind the record that it is of, once a second at the most") {
  FeedFixture fixture;
  fixture.append(fixture.log.add({opened(kAnn, "ann")}));
  fixture.connect();
  fixture.append();
  CHECK(fixture.frames<StateDigest>().empty());
  fixture.pass(1'000ms);
  CHECK(fixture.frames<StateDigest>().empty());  // Not between records.
  fixture.append();
  const auto frames = fixture.frames();
  REQUIRE(frames.size() == 2);
  CHECK(std::get<Records>(frames[0]).first == 7);
  const auto& digest = std::get<StateDigest>(frames[1]);
  CHECK(digest.lsn == 7);
  CHECK(digest.first_session == 0);
  CHECK(digest.last_session > index(kAnn));
  CHECK(digest.digest == fixture.log.state.digest(digest.first_session, digest.last_session));
  fixture.append();
  CHECK(fixture.frames<StateDigest>().empty());
}

TEST_CASE("no digest is sent while records wait that were sealed before it") {
  FeedFixture fixture;
  fixture.connect();
  for (int i = 0; i < 10; ++i) fixture.append(kMegabyte);
  fixture.frames();
  fixture.pass(1'000ms);
  fixture.append();
  CHECK(fixture.frames<StateDigest>().empty());
  fixture.acknowledge(12, 4, 4);
  fixture.frames();
  fixture.append();
  const auto frames = fixture.frames();
  REQUIRE(frames.size() == 2);
  CHECK(std::get<StateDigest>(frames[1]).lsn == fixture.log.end().lsn);
}
