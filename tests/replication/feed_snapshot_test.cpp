#include "tests/replication/feed_lab.hpp"

#include <string>
#include <utility>
#include <variant>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Phase = Feed::Phase;

namespace {

SnapshotBegin begin_of(const FeedRequest& request, Lsn at, bool resumed = false) {
  SnapshotBegin begin;
  begin.snapshot = std::get<OpenSnapshot>(request.what).snapshot;
  begin.at.term = {1, 1};
  begin.at.lsn = at;
  begin.rows = 1'000;
  begin.bytes = 100'000;
  begin.resumed = resumed;
  return begin;
}

SnapshotRows rows_of(std::size_t count, std::size_t bytes) {
  SnapshotRows rows;
  rows.table = Table::sessions;
  for (std::size_t i = 0; i < count; ++i)
    rows.rows.emplace_back("key" + std::to_string(i), std::string(bytes / count, 'r'));
  return rows;
}

// Whose log has lost what the standby needs; the snapshot is open, at record 3.
struct Lab : FeedLab {
  explicit Lab(const ReplicationConfig& config = feed_config()) : FeedLab(config) {
    connect(hello(1), 3);
    begin = begin_of(request(), 3);
    frames();
    answer(begin);
  }

  // A piece that was asked for.
  void piece(std::size_t count = 10, std::size_t bytes = 1'000) {
    REQUIRE(std::holds_alternative<ReadSnapshot>(request().what));
    answer(rows_of(count, bytes));
    rows += count;
  }
  void take(std::uint64_t count) { feed.receive(SnapshotTaken{count}, now); }
  [[nodiscard]] bool asks() { return !feed.take_requests().empty(); }

  SnapshotBegin begin;
  std::uint64_t rows = 0;
};

}  // namespace

TEST_CASE("a snapshot is sent piece by piece, then its end, then nothing") {
  Lab lab;
  CHECK(lab.frames<SnapshotBegin>() == std::vector{lab.begin});
  lab.piece();
  lab.piece();
  CHECK(lab.frames<SnapshotRows>().size() == 2);
  REQUIRE(std::holds_alternative<ReadSnapshot>(lab.request().what));
  lab.answer(SnapshotEnd{20, 99});
  CHECK(lab.frames<SnapshotEnd>() == std::vector{SnapshotEnd{20, 99}});
  CHECK_FALSE(lab.asks());
  lab.take(20);
  CHECK_FALSE(lab.asks());
  lab.append();
  CHECK(lab.frames<Records>().empty());
}

TEST_CASE("at most 16 pieces are sent and not taken") {
  Lab lab;
  for (int i = 0; i < 16; ++i) lab.piece();
  CHECK_FALSE(lab.asks());
  lab.pass(500ms);
  CHECK_FALSE(lab.asks());
  lab.take(9);  // Not all of the first piece.
  CHECK_FALSE(lab.asks());
  lab.take(30);
  for (int i = 0; i < 3; ++i) lab.piece();
  CHECK_FALSE(lab.asks());
}

TEST_CASE("a snapshot takes no more of the link than full_sync_bytes_per_s") {
  ReplicationConfig config = feed_config();
  config.full_sync_bytes_per_s = 100'000;
  Lab lab(config);
  lab.piece(1, 50'000);
  CHECK_FALSE(lab.asks());
  lab.take(1);
  CHECK_FALSE(lab.asks());
  lab.pass(499ms);
  CHECK_FALSE(lab.asks());
  lab.pass(2ms);
  lab.piece(1, 10'000);
  lab.take(2);
  lab.pass(99ms);
  CHECK_FALSE(lab.asks());
  lab.pass(2ms);
  CHECK(lab.asks());
}

TEST_CASE("nothing is sent from the log while a snapshot is under way") {
  Lab lab;
  lab.frames();
  lab.append();
  lab.append();
  CHECK(lab.frames<Records>().empty());
  CHECK(lab.feed.committed() == 6);  // It is not needed.
  lab.acknowledge(1);
  CHECK(lab.wanted_change() == QuorumChange::none);
}

TEST_CASE("the log behind a snapshot is kept for the node that has taken it") {
  Lab lab;
  CHECK(lab.feed.needed_from() == 4);
  (void)lab.request();
  lab.answer(SnapshotEnd{0, 1});
  lab.feed.disconnected(lab.now);  // To install it.
  CHECK(lab.feed.needed_from() == 4);
  SUBCASE("who comes back behind it is streamed to, and the snapshot is let go") {
    lab.connect(lab.hello(3));
    CHECK(lab.welcome().method == Welcome::Method::stream);
    CHECK(std::holds_alternative<DropSnapshot>(lab.request().what));
    lab.feed.disconnected(lab.now);
    CHECK(lab.feed.needed_from() == UINT64_MAX);
  }
  SUBCASE("ten minutes") {
    lab.pass(599'999ms);
    CHECK(lab.feed.needed_from() == 4);
    lab.pass(1ms);
    CHECK(lab.feed.needed_from() == UINT64_MAX);
    CHECK(lab.feed.next_due().is_never());
  }
}

TEST_CASE("a snapshot and the log behind it may weigh more than the log alone") {
  FeedLab lab(feed_config());
  CHECK(lab.feed.log_allowance() == 0);
  lab.connect(lab.hello(1), 3);
  CHECK(lab.feed.log_allowance() == UINT64_MAX);  // What it weighs is not known.
  lab.answer(begin_of(lab.request(), 3));
  CHECK(lab.feed.log_allowance() == 100'000);
  (void)lab.request();
  lab.answer(SnapshotEnd{0, 1});
  lab.feed.disconnected(lab.now);
  CHECK(lab.feed.log_allowance() == 100'000);
  SUBCASE("until the standby has what was written since") {
    lab.connect(lab.hello(3));
    CHECK(lab.feed.status(lab.now).phase == Feed::Phase::streaming);
    CHECK(lab.feed.log_allowance() == 0);
  }
  SUBCASE("until it has been away for ten minutes") {
    lab.pass(600'000ms);
    CHECK(lab.feed.log_allowance() == 0);
  }
}

TEST_CASE("a snapshot goes on behind what the standby has of it") {
  Lab lab;
  lab.piece();
  lab.piece();
  lab.feed.disconnected(lab.now);
  (void)lab.feed.take_requests();
  Hello hello = lab.hello(1);
  hello.snapshot = SnapshotProgress{lab.begin.snapshot, Table::sessions, "key9", 10};
  lab.connect(hello, 3);
  const FeedRequest request = lab.request();
  const auto& open = std::get<OpenSnapshot>(request.what);
  CHECK(open.snapshot == lab.begin.snapshot);
  CHECK(open.progress == hello.snapshot);
  lab.answer(begin_of(request, 3, true));
  CHECK(lab.feed.status(lab.now).snapshot_rows == 10);
  lab.piece();
  CHECK(lab.feed.status(lab.now).snapshot_rows == 20);
  lab.take(20);
  CHECK(lab.frames<SnapshotRows>().size() == 1);
}

TEST_CASE("a snapshot begins anew, under another number, when it cannot go on") {
  Lab lab;
  lab.piece();
  lab.feed.disconnected(lab.now);
  (void)lab.feed.take_requests();
  Hello hello = lab.hello(1);
  SUBCASE("the standby has nothing of it") {}
  SUBCASE("the standby has something of another one") {
    hello.snapshot = SnapshotProgress{lab.begin.snapshot + 77, Table::sessions, "key9", 10};
  }
  SUBCASE("the snapshot was let go") {
    hello.snapshot = SnapshotProgress{lab.begin.snapshot, Table::sessions, "key9", 10};
    lab.pass(60'000ms);
    REQUIRE(std::holds_alternative<DropSnapshot>(lab.request().what));
  }
  lab.connect(hello, 3);
  const FeedRequest request = lab.request();
  const auto& open = std::get<OpenSnapshot>(request.what);
  CHECK(open.snapshot != lab.begin.snapshot);
  CHECK_FALSE(open.progress.has_value());
}

TEST_CASE("a snapshot is let go a minute after the standby was lost, not earlier") {
  Lab lab;
  lab.feed.disconnected(lab.now);
  (void)lab.feed.take_requests();
  lab.pass(59'999ms);
  CHECK_FALSE(lab.asks());
  CHECK(lab.feed.needed_from() == 4);
  lab.pass(1ms);
  CHECK(std::holds_alternative<DropSnapshot>(lab.request().what));
  CHECK(lab.feed.needed_from() == UINT64_MAX);
  CHECK(lab.feed.next_due().is_never());
}

TEST_CASE("a snapshot whose opening nobody heard of any more is let go too") {
  FeedLab lab;
  lab.connect(lab.hello(1), 3);
  const FeedRequest request = lab.request();
  lab.feed.disconnected(lab.now);
  lab.answer(begin_of(request, 3));
  CHECK(lab.frames<SnapshotBegin>().empty());
  lab.pass(60'000ms);
  CHECK(std::holds_alternative<DropSnapshot>(lab.request().what));
}

TEST_CASE("a snapshot is let go though the link is lost before the shell has looked") {
  Lab lab;
  lab.feed.disconnected(lab.now);
  (void)lab.feed.take_requests();
  lab.connect(lab.hello(3), 3);
  lab.feed.disconnected(lab.now);
  CHECK(std::holds_alternative<DropSnapshot>(lab.request().what));
}

TEST_CASE("a snapshot that cannot be read ends the link, and somebody is told") {
  Lab lab;
  (void)lab.request();
  lab.answer(ReadFailed{"a bad block"});
  const auto why = lab.feed.take_hang_up();
  REQUIRE(why.has_value());
  CHECK(why->find("a bad block") != std::string::npos);
  CHECK(lab.feed.take_alarms().size() == 1);
  CHECK(lab.feed.status(lab.now).phase == Phase::absent);
}

TEST_CASE("pieces of a snapshot for an earlier link are ignored") {
  Lab lab;
  REQUIRE(std::holds_alternative<ReadSnapshot>(lab.request().what));
  const std::uint64_t old = lab.link;
  lab.connect(lab.hello(1), 3);
  (void)lab.request();
  lab.frames();
  lab.feed.on_response({old, rows_of(10, 100)}, lab.now);
  CHECK(lab.frames<SnapshotRows>().empty());
  CHECK_FALSE(lab.asks());
}

TEST_CASE("a standby that takes a snapshot and answers pings is not lost, a silent one is") {
  Lab lab;
  for (int i = 0; i < 10; ++i) {
    lab.pass(500ms);
    CHECK(lab.frames<Ping>().size() == 1);
    lab.acknowledge(1);
  }
  CHECK_FALSE(lab.feed.take_hang_up().has_value());
  lab.pass(2'000ms);
  CHECK(lab.feed.take_hang_up().has_value());
}

TEST_CASE("what the status says of a snapshot") {
  Lab lab;
  lab.piece(10, 1'000);
  lab.pass(700ms);
  const Feed::Status status = lab.feed.status(lab.now);
  CHECK(status.phase == Phase::snapshot);
  CHECK(status.snapshot == lab.begin);
  CHECK(status.snapshot_rows == 10);
  CHECK(status.snapshot_time == 700ms);
  CHECK(status.lag_records == 4);
}

TEST_CASE("a snapshot waits until the committed records are on the primary's own disk") {
  FeedLab lab;
  lab.pair();
  const Lsn synced = lab.log.end().lsn;
  lab.feed.append(lab.log.add_idle(10), lab.now);
  lab.feed.local(synced + 1, synced);
  lab.acknowledge();
  REQUIRE(lab.feed.committed() == synced + 1);
  Hello damaged = lab.hello(synced + 1);
  damaged.wants_snapshot = true;
  lab.connect(damaged);
  lab.answer(begin_of(lab.request(), 3));
  lab.feed.tick(lab.now);
  CHECK(lab.feed.take_requests().empty());
  lab.feed.local(synced + 1, synced + 1);
  lab.feed.tick(lab.now);
  CHECK(std::holds_alternative<ReadSnapshot>(lab.request().what));
}
