#include "tests/unit/replication/feed_fixture.hpp"

#include <string>
#include <variant>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Commit = CommitPoint::Phase;
using Mode = ReplicationMode;
using Phase = Feed::Phase;

namespace {

constexpr std::size_t kMegabyte = 1U << 20U;

Commit commit_phase(const FeedFixture& fixture) {
  return fixture.feed.status(fixture.now).commit;
}

// The standby goes and comes back near the end; until when it is admitted, ms.
std::int64_t hold_down_after_return(FeedFixture& fixture) {
  fixture.connect();
  fixture.acknowledge();
  std::int64_t waited = 0;
  while (commit_phase(fixture) == Commit::solo) {
    REQUIRE(waited < 1'000'000);
    fixture.pass(500ms);
    waited += 500;
    fixture.acknowledge();
  }
  REQUIRE(fixture.wanted_change() == QuorumChange::pair);
  fixture.feed.confirm_change(fixture.now);
  return waited;
}

void lose_and_go_alone(FeedFixture& fixture) {
  fixture.feed.disconnected(fixture.now);
  REQUIRE(fixture.wanted_change() == QuorumChange::alone);
  fixture.feed.confirm_change(fixture.now);
}

}  // namespace

TEST_CASE("a standby that is near is needed by each commit before it is called in sync") {
  FeedFixture fixture;
  fixture.connect();
  fixture.append();
  fixture.frames();
  CHECK(fixture.feed.committed() == 5);  // Alone still.
  fixture.acknowledge(5, 4, 4);
  CHECK(commit_phase(fixture) == Commit::admitting);
  CHECK(fixture.wanted_change() ==
        QuorumChange::none);  // It has not written what was committed without it.
  fixture.append();
  CHECK(fixture.feed.committed() == 5);
  fixture.acknowledge(6, 5, 4);
  CHECK(fixture.wanted_change() == QuorumChange::pair);
  CHECK(fixture.feed.committed() == 5);
  fixture.frames();
  fixture.feed.confirm_change(fixture.now);
  CHECK(fixture.wanted_change() == QuorumChange::none);
  CHECK(commit_phase(fixture) == Commit::paired);
  const auto pings = fixture.frames<Ping>();
  REQUIRE(pings.size() == 1);
  CHECK(pings[0].in_sync);
}

TEST_CASE("a standby is not called in sync before that is granted") {
  FeedFixture fixture;
  fixture.connect();
  fixture.acknowledge();
  REQUIRE(fixture.wanted_change() == QuorumChange::pair);
  for (int i = 0; i < 5; ++i) {
    fixture.pass(500ms);
    fixture.acknowledge();
    for (const Ping& ping : fixture.frames<Ping>()) CHECK_FALSE(ping.in_sync);
  }
}

TEST_CASE("a standby that has said nothing yet is not needed") {
  FeedFixture fixture;
  fixture.connect();
  fixture.pass(1'500ms);
  CHECK(commit_phase(fixture) == Commit::solo);
  fixture.append();
  CHECK(fixture.feed.committed() == 5);
  fixture.pass(1'000ms);
  CHECK(fixture.wanted_change() == QuorumChange::none);
  CHECK(fixture.feed.take_hang_up().has_value());
}

TEST_CASE("a standby that is not near is not admitted") {
  FeedFixture fixture;
  fixture.connect();
  for (int i = 0; i < 3; ++i) fixture.append(kMegabyte);
  fixture.acknowledge(5);
  CHECK(commit_phase(fixture) == Commit::solo);
  fixture.acknowledge(6);
  CHECK(commit_phase(fixture) == Commit::solo);
  fixture.acknowledge(7);
  CHECK(commit_phase(fixture) == Commit::admitting);
}

TEST_CASE("a standby that writes slowly has its time-out from its admission on, not from before") {
  FeedFixture fixture(feed_config(Mode::flushed));
  fixture.pass(60'000ms);
  fixture.connect(fixture.hello(1));
  (void)fixture.request();
  fixture.answer_log(2, 2);
  (void)fixture.request();
  fixture.answer_log(2, 3);
  fixture.acknowledge(4, 2, 1);  // The records that it lacks are a minute old.
  REQUIRE(commit_phase(fixture) == Commit::admitting);
  fixture.pass(1'000ms);
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
  fixture.acknowledge();
  CHECK(fixture.wanted_change() == QuorumChange::pair);
}

TEST_CASE("what waits for a standby that was lost waits until this node may go on alone") {
  FeedFixture fixture;
  fixture.pair();
  fixture.append();
  fixture.frames();
  CHECK(fixture.feed.committed() == 4);
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.wanted_change() == QuorumChange::alone);
  fixture.append();
  fixture.pass(100'000ms);
  CHECK(fixture.feed.committed() == 4);
  fixture.feed.confirm_change(fixture.now);
  CHECK(fixture.feed.committed() == 6);
  CHECK(commit_phase(fixture) == Commit::solo);
  CHECK(fixture.feed.quorum().needs_flush());
  fixture.feed.await({.last = 6});  // Alone, the disk is needed only for a record that is awaited.
  CHECK_FALSE(fixture.feed.quorum().needs_flush());
  fixture.feed.await({.last = 7});
  CHECK(fixture.feed.quorum().needs_flush());
}

TEST_CASE("this node goes on alone only when all that was committed is on its own disk") {
  FeedFixture fixture;
  fixture.pair();
  fixture.feed.append(fixture.log.add_idle(), fixture.now);
  fixture.feed.local(5, 4);
  fixture.acknowledge(5, 5, 4);
  REQUIRE(fixture.feed.committed() == 5);
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.wanted_change() == QuorumChange::none);
  fixture.feed.confirm_change(fixture.now);
  CHECK(commit_phase(fixture) == Commit::paired);
  fixture.feed.local(5, 5);
  CHECK(fixture.wanted_change() == QuorumChange::alone);
}

TEST_CASE("a standby that is lost is told so, if it still hears us, and so is somebody") {
  FeedFixture fixture;
  fixture.pair();
  fixture.feed.disconnected(fixture.now);
  const auto outdated = fixture.frames<Outdated>();
  REQUIRE(outdated.size() == 1);
  CHECK(outdated[0].term == Term{2, 1});
  CHECK(outdated[0].lsn == 4);
  CHECK(fixture.feed.take_alarms().size() == 1);
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.feed.take_alarms().empty());
  CHECK(fixture.frames().empty());
}

TEST_CASE("a standby that was never needed is lost without a word") {
  FeedFixture fixture;
  fixture.connect();
  fixture.frames();
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.wanted_change() == QuorumChange::none);
  CHECK(fixture.frames().empty());
  CHECK(fixture.feed.take_alarms().empty());
  fixture.append();
  CHECK(fixture.feed.committed() == 5);
}

TEST_CASE("one that comes back before this node may go on alone is not called in sync") {
  FeedFixture fixture;
  SUBCASE("the link was lost") {
    fixture.pair();
    fixture.feed.disconnected(fixture.now);
  }
  SUBCASE("the link was lost while it was admitted") {
    fixture.connect();
    fixture.acknowledge();
    fixture.feed.disconnected(fixture.now);
  }
  SUBCASE("it has connected again") {
    fixture.pair();
  }
  fixture.append();
  fixture.connect(fixture.hello(3));  // It may have lost what it had.
  CHECK(fixture.wanted_change() == QuorumChange::alone);
  fixture.pass(1'000ms);
  CHECK(fixture.wanted_change() == QuorumChange::alone);
  fixture.acknowledge();
  CHECK(fixture.wanted_change() == QuorumChange::alone);
  for (const Ping& ping : fixture.frames<Ping>()) CHECK_FALSE(ping.in_sync);
  CHECK(fixture.feed.committed() == 5);  // It has that again.
  fixture.feed.confirm_change(fixture.now);
  CHECK(commit_phase(fixture) == Commit::solo);
}

TEST_CASE("one that comes back before this node may go on alone has time to catch up") {
  FeedFixture fixture;
  fixture.pair();
  fixture.append();
  fixture.pass(3'000ms);
  REQUIRE(fixture.feed.take_hang_up().has_value());
  fixture.connect(fixture.hello(4));
  for (int i = 0; i < 6; ++i) {
    fixture.pass(1'000ms);
    fixture.acknowledge(4, 4, 4);  // It is busy with something.
  }
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
  CHECK(fixture.feed.committed() == 4);
  fixture.acknowledge();
  CHECK(fixture.feed.committed() == 5);
}

TEST_CASE("a standby that comes and goes is held down twice as long each time") {
  FeedFixture fixture;
  CHECK(hold_down_after_return(fixture) == 0);
  for (const std::int64_t expected : {2'000, 4'000, 8'000, 16'000}) {
    lose_and_go_alone(fixture);
    CHECK(hold_down_after_return(fixture) == expected);
  }
  for (int i = 0; i < 8; ++i) {
    lose_and_go_alone(fixture);
    CHECK(hold_down_after_return(fixture) <= 300'000);
  }
  lose_and_go_alone(fixture);
  CHECK(hold_down_after_return(fixture) == 300'000);
  SUBCASE("and not at all after ten minutes in sync") {
    for (int i = 0; i < 600; ++i) {
      fixture.pass(1'000ms);
      fixture.acknowledge();
    }
    lose_and_go_alone(fixture);
    CHECK(hold_down_after_return(fixture) == 0);
  }
}

TEST_CASE("the status says how much longer a standby that has caught up is held down") {
  FeedFixture fixture;
  const auto left = [&] { return fixture.feed.status(fixture.now).hold_down_left; };
  fixture.pair();
  CHECK(left() == 0ms);
  lose_and_go_alone(fixture);
  CHECK(left() == 0ms);  // The delay begins only when the standby is back.
  fixture.connect();
  for (Milliseconds expected = 2s; expected > 0ms; expected -= 500ms) {
    fixture.acknowledge();
    CHECK(left() == expected);
    fixture.pass(500ms);
  }
  CHECK(commit_phase(fixture) == Commit::admitting);
  CHECK(left() == 0ms);
}

TEST_CASE("a hold-down begins anew when the standby falls behind") {
  FeedFixture fixture;
  fixture.pair();
  lose_and_go_alone(fixture);
  fixture.connect();
  fixture.acknowledge();
  fixture.pass(1'900ms);
  fixture.append(2 * kMegabyte);
  fixture.acknowledge(4);
  fixture.pass(500ms);
  CHECK(commit_phase(fixture) == Commit::solo);
  fixture.acknowledge();
  fixture.pass(1'900ms);
  fixture.acknowledge();
  CHECK(commit_phase(fixture) == Commit::solo);
  fixture.pass(100ms);
  CHECK(commit_phase(fixture) == Commit::admitting);
}

TEST_CASE("a standby that is silent is lost after the time-out") {
  FeedFixture fixture;
  fixture.pair();
  fixture.pass(1'999ms);
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
  fixture.pass(1ms);
  CHECK(fixture.feed.take_hang_up().has_value());
  CHECK(fixture.wanted_change() == QuorumChange::alone);
  CHECK(fixture.feed.status(fixture.now).phase == Phase::absent);
}

TEST_CASE("a standby that repeats its progress but answers no later ping is lost in time") {
  FeedFixture fixture;
  fixture.pair();
  fixture.append();
  for (int i = 0; i < 3; ++i) {
    fixture.pass(500ms);
    fixture.acknowledge(4);
    REQUIRE_FALSE(fixture.feed.take_hang_up().has_value());
  }
  fixture.pass(500ms);
  CHECK(fixture.feed.take_hang_up().has_value());
  CHECK(fixture.wanted_change() == QuorumChange::alone);
}

TEST_CASE("a slow standby is not lost as long as each record has its time") {
  FeedFixture fixture;
  fixture.pair();
  for (int i = 0; i < 20; ++i) {
    fixture.append();
    fixture.pass(900ms);
    if (i > 0) fixture.acknowledge(fixture.log.end().lsn - 1);
  }
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
  CHECK(fixture.feed.committed() == fixture.log.end().lsn - 1);
}

TEST_CASE("a quarter of the time-out after a ping comes the next, whatever else is said") {
  FeedFixture fixture;
  fixture.pair();
  fixture.pass(499ms);
  CHECK(fixture.frames<Ping>().empty());
  fixture.pass(1ms);
  const auto pings = fixture.frames<Ping>();
  REQUIRE(pings.size() == 1);
  CHECK(pings[0].committed == 4);
  CHECK(pings[0].in_sync);
  fixture.pass(300ms);
  fixture.append();
  fixture.pass(199ms);
  CHECK(fixture.frames<Ping>().empty());
  fixture.pass(1ms);
  const auto next = fixture.frames<Ping>();
  REQUIRE(next.size() == 1);
  CHECK(next[0].number == pings[0].number + 1);
}

TEST_CASE("a promise counts from when the ping was sent that the standby has answered") {
  FeedFixture fixture;
  fixture.pair();
  fixture.pass(500ms);
  const auto first = fixture.frames<Ping>();
  REQUIRE(first.size() == 1);
  const Instant sent = fixture.now;
  fixture.pass(400ms);
  Durable answer{4, 4, 4, first[0].number};
  fixture.feed.receive(answer, fixture.now);
  CHECK(fixture.feed.status(fixture.now).promised_at == sent);
  fixture.pass(300ms);
  answer.ping = 0;  // An answer to something older.
  fixture.feed.receive(answer, fixture.now);
  CHECK(fixture.feed.status(fixture.now).promised_at == sent);
  answer.ping = first[0].number + 10;
  fixture.feed.receive(answer, fixture.now);
  CHECK(fixture.feed.take_hang_up() == "the standby acknowledges what was not sent");
}

TEST_CASE("in async nothing waits for the standby, and only a silent one is lost") {
  FeedFixture fixture(feed_config(Mode::async));
  fixture.pair();
  fixture.append();
  CHECK(fixture.feed.committed() == 5);
  for (int i = 0; i < 10; ++i) {
    fixture.pass(1'000ms);
    fixture.acknowledge(4);
  }
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
}

TEST_CASE("who stops to lead commits nothing more that a standby in sync may lack") {
  FeedFixture fixture(feed_config(Mode::async));
  SUBCASE("and it has one") {
    fixture.pair();
    fixture.feed.end();
    fixture.append();
    CHECK(fixture.feed.committed() == 4);
  }
  SUBCASE("but alone all that it has") {
    fixture.feed.end();
    fixture.append();
    CHECK(fixture.feed.committed() == 5);
  }
}

TEST_CASE("in async the standby lags when more than max_lag_bytes are on their way") {
  ReplicationConfig config = feed_config(Mode::async);
  SUBCASE("less than the window") {
    config.max_lag_bytes = 4 * kMegabyte;
  }
  SUBCASE("more than the window") {
    config.max_lag_bytes = 16 * kMegabyte;
  }
  SUBCASE("more than is kept in memory, nearly") {
    config.max_lag_bytes = 31 * kMegabyte;
  }
  FeedFixture fixture(config);
  fixture.pair();
  const std::uint64_t limit = config.max_lag_bytes / kMegabyte;
  for (std::uint64_t i = 0; i + 1 < limit; ++i) fixture.append(kMegabyte);
  CHECK_FALSE(fixture.feed.is_lagging());
  for (int i = 0; i < 2; ++i) fixture.append(kMegabyte);
  CHECK(fixture.feed.is_lagging());
  for (int i = 0; i < 20; ++i) fixture.append(kMegabyte);
  CHECK(fixture.feed.is_lagging());  // Also when it has to be read from the log.
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.feed.is_lagging());  // Until it is written down that it lags.
  fixture.feed.confirm_change(fixture.now);
  CHECK_FALSE(fixture.feed.is_lagging());
}

TEST_CASE("clients that do not wait for their commits cannot outrun the standby") {
  FeedFixture fixture(feed_config(Mode::written));
  fixture.pair();
  for (int i = 0; i < 3; ++i) fixture.append(kMegabyte);
  CHECK_FALSE(fixture.feed.is_lagging());
  for (int i = 0; i < 2; ++i) fixture.append(kMegabyte);
  CHECK(fixture.feed.is_lagging());
  fixture.acknowledge();
  CHECK_FALSE(fixture.feed.is_lagging());
}

TEST_CASE("replication.max_lag_bytes applies only to a standby in sync, and only in async") {
  ReplicationConfig config = feed_config(Mode::async);
  config.max_lag_bytes = 1'000;
  FeedFixture fixture(config);
  fixture.connect();
  fixture.append(5'000);
  CHECK_FALSE(fixture.feed.is_lagging());
  config.mode = Mode::written;
  FeedFixture other(config);
  other.pair();
  other.append(5'000);
  CHECK_FALSE(other.feed.is_lagging());
}

TEST_CASE("a pair that was granted too late pairs nobody") {
  FeedFixture fixture;
  fixture.connect();
  fixture.acknowledge();
  REQUIRE(fixture.wanted_change() == QuorumChange::pair);
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.wanted_change() == QuorumChange::alone);
  fixture.feed.confirm_change(fixture.now);
  CHECK(commit_phase(fixture) == Commit::solo);
  fixture.feed.confirm_change(fixture.now);
  CHECK(commit_phase(fixture) == Commit::solo);
}

TEST_CASE("an acknowledgement that asks for both disks has both of them forced") {
  FeedFixture fixture;
  fixture.pair();
  fixture.append();
  CHECK_FALSE(fixture.feed.quorum().needs_flush());
  CHECK_FALSE(fixture.frames<Records>().at(0).flush);
  fixture.feed.await({UINT64_MAX, UINT64_MAX, 6});
  fixture.append();
  CHECK(fixture.feed.quorum().needs_flush());
  CHECK(fixture.frames<Records>().at(0).flush);
  fixture.acknowledge(6, 6, 5);
  CHECK(fixture.feed.quorum().levels().at(CommitLevel::written) == 6);
  CHECK(fixture.feed.quorum().levels().at(CommitLevel::flushed) == 5);
  fixture.acknowledge();
  CHECK(fixture.feed.quorum().levels().at(CommitLevel::flushed) == 6);
  fixture.feed.await({});
  CHECK_FALSE(fixture.feed.quorum().needs_flush());
}

TEST_CASE("one that asks for this node's disk has that forced, and waits for no standby") {
  FeedFixture fixture;
  fixture.pair();
  fixture.feed.await({5, UINT64_MAX, UINT64_MAX});
  fixture.append();
  CHECK(fixture.feed.quorum().needs_flush());
  CHECK_FALSE(fixture.frames<Records>().at(0).flush);
  CHECK(fixture.feed.quorum().levels().at(CommitLevel::local) == 5);
  CHECK(fixture.feed.committed() == 4);
}

TEST_CASE("a standby that keeps an acknowledgement waiting is lost, whatever the mode") {
  for (const Mode mode : {Mode::async, Mode::received, Mode::written}) {
    INFO("mode ", static_cast<int>(mode));
    FeedFixture fixture(feed_config(mode));
    fixture.pair();
    fixture.feed.await({UINT64_MAX, UINT64_MAX, 5});
    fixture.append();
    fixture.pass(1'000ms);
    fixture.acknowledge(5, 5, 4);
    REQUIRE_FALSE(fixture.feed.take_hang_up());
    fixture.pass(1'000ms);
    CHECK(fixture.feed.take_hang_up());
    REQUIRE(fixture.wanted_change() == QuorumChange::alone);
    fixture.feed.confirm_change(fixture.now);
    fixture.append();  // Flushes here.
    CHECK(fixture.feed.quorum().levels().at(CommitLevel::flushed) == 6);
  }
}
