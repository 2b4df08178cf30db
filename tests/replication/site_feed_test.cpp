#include "replication/site_feed.hpp"

#include "tests/replication/sample_log.hpp"
#include "tests/session/mutations.hpp"
#include "tests/store/memory_store.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

namespace {

constexpr Term kTerm{2, 1};

// A node that leads in its second term; its tables hold the first five records.
struct Lab {
  Lab() {
    log.begin_term({1, 1});
    for (std::uint64_t id = 1; id <= 3; ++id) log.add({stored(id, "t")});
    log.begin_term(kTerm);
    store.append(log.records);
    store.write_tables(log.state.collect_changes(log.end()));
    store.sync();
    log.state.tables_written();
  }
  void append(std::size_t count, std::size_t size = 10) {
    for (std::size_t i = 0; i < count; ++i) store.append({&log.add_idle(size), 1});
  }
  // Of a follower that has our log up to `lsn`.
  [[nodiscard]] Hello hello(Lsn lsn) const {
    Hello hello;
    hello.end = log.position(lsn);
    hello.term_seen = hello.end.term;
    hello.tables_at = lsn;
    hello.history = log.history(lsn);
    return hello;
  }
  void connect(const Hello& hello, Lsn committed) { feed.connected(hello, committed, now); }
  template <class Kind>
  std::vector<Kind> frames() {
    return frames_of<Kind>(feed.take_frames());
  }

  SampleLog log;
  MemoryStore store;
  Instant now{1'000'000};
  SiteFeed feed{store, {kTerm, {{{1, 1}, 1}, {kTerm, 5}}, 7, 0}};
};

}  // namespace

TEST_CASE("a follower at another site gets what is committed, and nothing else") {
  Lab lab;
  lab.append(5);
  lab.connect(lab.hello(2), 7);
  const auto frames = lab.feed.take_frames();
  const auto welcomes = frames_of<Welcome>(frames);
  REQUIRE(welcomes.size() == 1);
  CHECK(welcomes[0].method == Welcome::Method::stream);
  CHECK(welcomes[0].lsn == 3);
  CHECK(frames_of<Records>(frames) == std::vector{lab.log.frame(3, 7, 7)});
  lab.feed.advance(7, lab.now + 20ms);
  CHECK(lab.frames<Records>().empty());
  lab.feed.advance(9, lab.now + 40ms);
  CHECK(lab.frames<Records>() == std::vector{lab.log.frame(8, 9, 9)});
}

TEST_CASE("a follower may be promoted once it has had all that was committed when it came") {
  Lab lab;
  lab.append(5);
  lab.connect(lab.hello(0), 10);
  CHECK(lab.feed.lag(lab.now).records == 10);
  CHECK(lab.feed.lag(lab.now).age == lab.now - Instant{1});
  lab.feed.on_frame(Durable{9, 9, 9, 0}, lab.now);
  CHECK_FALSE(lab.feed.status().in_sync);
  lab.feed.on_frame(Durable{10, 10, 10, 0}, lab.now);
  CHECK(lab.feed.status().in_sync);
  CHECK(lab.feed.lag(lab.now).records == 0);
  static_cast<void>(lab.feed.take_frames());
  lab.feed.advance(10, lab.now);
  const auto pings = lab.frames<Ping>();
  REQUIRE(pings.size() == 1);
  CHECK(pings[0].in_sync);
}

TEST_CASE("a slow follower gets no more than a window before it answers") {
  Lab lab;
  lab.append(100, 100'000);
  lab.connect(lab.hello(5), 105);
  std::size_t sent = 0;
  for (const Records& records : lab.frames<Records>()) sent += records.records.size();
  CHECK(sent > 20);
  CHECK(sent < 60);
  lab.feed.advance(105, lab.now + 20ms);
  CHECK(lab.frames<Records>().empty());
  lab.feed.on_frame(Durable{5 + sent, 0, 0, 0}, lab.now);
  lab.feed.advance(105, lab.now + 40ms);
  CHECK_FALSE(lab.frames<Records>().empty());
}

TEST_CASE("a follower that does not answer is given up after a while") {
  Lab lab;
  lab.connect(lab.hello(5), 5);
  lab.feed.advance(5, lab.now + 9'999ms);
  CHECK_FALSE(lab.feed.take_hang_up().has_value());
  lab.feed.advance(5, lab.now + 10'000ms);
  CHECK(lab.feed.take_hang_up().has_value());
}

TEST_CASE("a follower that sends a command is disconnected") {
  Lab lab;
  lab.connect(lab.hello(5), 5);
  lab.feed.on_frame(CommandPart{1, CommandPart::Kind::last, "{}"}, lab.now);
  CHECK(lab.feed.take_hang_up() == "it has sent a frame that a follower does not send");
}

TEST_CASE("a follower that acknowledges an uncommitted record is disconnected") {
  Lab lab;
  lab.append(2);
  lab.connect(lab.hello(2), 6);
  lab.feed.on_frame(Durable{7, 7, 7, 0}, lab.now);
  CHECK(lab.feed.take_hang_up() == "it acknowledges what was not sent");
}

TEST_CASE("a follower's chain is compared, whether or not it lacks a record") {
  for (const Lsn end : {Lsn{6}, Lsn{7}}) {
    Lab lab;
    lab.append(3);
    Hello hello = lab.hello(end);
    lab.connect(hello, 7);
    CHECK(lab.frames<Welcome>().at(0).method == Welcome::Method::stream);
    CHECK(lab.feed.take_alarms().empty());
    lab.feed.disconnected(lab.now);
    ++hello.end.chain;
    lab.connect(hello, 7);
    const Welcome welcome = lab.frames<Welcome>().at(0);
    CHECK(welcome.method == Welcome::Method::snapshot);
    CHECK(welcome.lsn == 0);
    CHECK(lab.feed.take_alarms().at(0).starts_with("the follower's log differs"));
  }
}

TEST_CASE("a follower whose last record is damaged here gets only one snapshot") {
  Lab lab;
  lab.store.damage_record(5);
  for (const auto method : {Welcome::Method::snapshot, Welcome::Method::stream}) {
    lab.connect(lab.hello(5), 5);
    CHECK(lab.frames<Welcome>().at(0).method == method);
    lab.feed.disconnected(lab.now);
  }
}

TEST_CASE("what a follower has and the pair has lost is cut off there") {
  Lab lab;
  Hello ahead = lab.hello(4);
  ahead.end.lsn = 6;  // Of the first term, which ended here with record 4.
  ahead.tables_at = 3;
  lab.connect(ahead, 5);
  const auto welcomes = lab.frames<Welcome>();
  REQUIRE(welcomes.size() == 1);
  CHECK(welcomes[0].method == Welcome::Method::cut);
  CHECK(welcomes[0].lsn == 4);
}

TEST_CASE("a follower that was away too long gets a snapshot, which goes on where the link broke") {
  Lab lab;
  lab.append(3);
  lab.store.trim(5);
  lab.connect(lab.hello(2), 8);
  const auto frames = lab.feed.take_frames();
  const auto begins = frames_of<SnapshotBegin>(frames);
  REQUIRE(begins.size() == 1);
  CHECK(begins[0].at == lab.log.position(5));
  CHECK_FALSE(begins[0].resumed);
  CHECK(lab.feed.needed_from() == 6);
  const auto rows = frames_of<SnapshotRows>(frames);
  REQUIRE(rows.size() > 1);
  CHECK(frames_of<SnapshotEnd>(frames).size() == 1);

  lab.feed.disconnected(lab.now);
  Hello again = lab.hello(2);
  again.snapshot = SnapshotProgress{begins[0].snapshot, rows[0].table, rows[0].rows.back().first,
                                    rows[0].rows.size()};
  lab.connect(again, 8);
  const auto resumed = lab.feed.take_frames();
  REQUIRE(frames_of<SnapshotBegin>(resumed).size() == 1);
  CHECK(frames_of<SnapshotBegin>(resumed)[0].resumed);
  CHECK(frames_of<SnapshotRows>(resumed).size() == rows.size() - 1);

  // It has taken all of it, and follows from there.
  lab.feed.disconnected(lab.now);
  lab.connect(lab.hello(5), 8);
  CHECK(lab.frames<Records>() == std::vector{lab.log.frame(6, 8, 8)});
}

TEST_CASE("a follower that needs a damaged record gets one snapshot, and follows from there") {
  Lab lab;
  lab.store.damage_record(5);
  lab.connect(lab.hello(2), 5);
  CHECK(lab.feed.take_hang_up().has_value());
  lab.feed.disconnected(lab.now);
  lab.connect(lab.hello(2), 5);
  const auto welcomes = lab.frames<Welcome>();
  REQUIRE(welcomes.size() == 1);
  CHECK(welcomes[0].method == Welcome::Method::snapshot);
  CHECK(welcomes[0].lsn == 2);
  lab.feed.disconnected(lab.now);
  lab.connect(lab.hello(5), 5);
  lab.append(2);
  lab.feed.advance(7, lab.now);
  CHECK(lab.frames<Records>() == std::vector{lab.log.frame(6, 7, 7)});
}

TEST_CASE("the log behind a snapshot is kept for ten minutes after the follower has left") {
  Lab lab;
  lab.store.trim(5);
  lab.connect(lab.hello(2), 5);
  lab.feed.disconnected(lab.now);
  lab.feed.advance(5, lab.now + 599s);
  CHECK(lab.feed.log_allowance() > 0);
  CHECK_FALSE(lab.feed.is_forgotten(lab.now + 599s));
  lab.feed.advance(5, lab.now + 600s);
  CHECK(lab.feed.log_allowance() == 0);
  CHECK(lab.feed.is_forgotten(lab.now + 600s));
}

TEST_CASE("of two sites that lead neither follows, and the older one knows of the newer one") {
  Lab lab;
  Hello promoted = lab.hello(5);
  promoted.is_primary = true;
  promoted.term_seen = {1'002, 9};
  lab.connect(promoted, 5);
  auto refusals = lab.frames<Refused>();
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].why == Refused::Why::not_primary);
  CHECK(lab.feed.status().newer_term == 1'002);
  CHECK(lab.feed.needed_from() == UINT64_MAX);
  CHECK(lab.feed.take_hang_up().has_value());

  promoted.term_seen = {1, 9};
  lab.connect(promoted, 5);
  refusals = lab.frames<Refused>();
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].why == Refused::Why::superseded);
}

TEST_CASE(
    "the request of a follower for the lead counts only on its link, and when it is in sync") {
  Lab lab;
  const HandOver asked{HandOver::Kind::asked, {}, {}};
  const HandOver offered{HandOver::Kind::offered, lab.log.end(), {}};
  lab.connect(lab.hello(2), 5);
  lab.feed.on_frame(asked, lab.now);
  CHECK(lab.frames<HandOver>().at(0).kind == HandOver::Kind::refused);
  lab.feed.on_frame(Durable{5, 5, 5, 0}, lab.now);
  CHECK(lab.feed.take_updates().empty());

  lab.feed.on_frame(asked, lab.now);
  lab.feed.on_frame(Durable{5, 5, 5, 0}, lab.now);
  lab.feed.send(offered);
  CHECK(lab.frames<HandOver>() == std::vector{offered});
  lab.feed.disconnected(lab.now);
  CHECK(lab.feed.take_updates() ==
        std::vector<HandoverUpdate>{{asked, 5}, {{}, 5}, {{}, 5, false}});

  lab.connect(lab.hello(5), 5);
  lab.feed.send(offered);
  CHECK(lab.frames<HandOver>().empty());
  lab.feed.on_frame(HandOver{HandOver::Kind::taken, {}, {}}, lab.now);
  CHECK(lab.feed.take_hang_up().has_value());
}
