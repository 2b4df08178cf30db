#include "server/core/standby.hpp"

#include "config/replication_config.hpp"
#include "tests/unit/server/core/standby_fixture.hpp"
#include "tests/unit/storage/state/mutations.hpp"

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Phase = Standby::Phase;

TEST_CASE("a hello says what the log says, and what the shell says of the process") {
  StandbyFixture fixture;
  Hello about_us;
  about_us.incarnation = 77;
  about_us.boot_id = "boot";
  about_us.outdated = true;
  const Hello hello = fixture.standby->connected(about_us, fixture.now);
  CHECK(hello.incarnation == 77);
  CHECK(hello.boot_id == "boot");
  CHECK(hello.outdated);
  CHECK_FALSE(hello.is_primary);
  CHECK(hello.term_seen == Term{1, 1});
  CHECK(hello.end == fixture.log.position(3));
  CHECK(hello.tables_at == 2);
  CHECK_FALSE(hello.wants_snapshot);
  CHECK(hello.history == TermHistory{{{1, 1}, 1}});
  CHECK(fixture.standby->phase() == Phase::greeting);
}

TEST_CASE("the highest term that a standby has seen is of its file or of its log") {
  StandbyFixture fixture;
  CHECK(Standby(fixture.state, fixture.config, {{7, 1}, 3, 0}, 2, {5, 9}).term_seen() ==
        Term{7, 1});
  CHECK(Standby(fixture.state, fixture.config, {{3, 1}, 3, 0}, 2, {5, 9}).term_seen() ==
        Term{5, 9});
}

TEST_CASE("a welcome to a newer term is noted before it is answered") {
  StandbyFixture fixture;
  (void)fixture.connect();
  fixture.take(fixture.welcome(Welcome::Method::stream, 4));
  const auto demands = fixture.standby->take_actions();
  REQUIRE(demands.size() == 1);
  CHECK(std::get<PersistTerm>(demands[0]).term == Term{2, 1});
  CHECK(fixture.standby->term_seen() == Term{2, 1});
  CHECK(fixture.standby->phase() == Phase::following);
  CHECK(fixture.answers() == std::vector{Durable{3, 3, 3}});
  CHECK(fixture.standby->primary_end() == fixture.log.end());
}

// The disk may have been full when it was to be written before.
TEST_CASE("a term that is known already is noted again") {
  StandbyFixture fixture;
  fixture.standby = std::make_unique<Standby>(fixture.state, fixture.config,
                                              fixture.log.position(3), 2, Term{2, 1});
  (void)fixture.connect();
  fixture.take(fixture.welcome(Welcome::Method::stream, 4));
  const auto demands = fixture.standby->take_actions();
  REQUIRE(demands.size() == 1);
  CHECK(std::get<PersistTerm>(demands[0]).term == Term{2, 1});
  CHECK(fixture.standby->phase() == Phase::following);
}

TEST_CASE("records are applied, appended and acknowledged as far as they have come") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(fixture.log.frame(4, 6));
  CHECK(fixture.state.digest() == fixture.log.state.digest());
  CHECK(fixture.standby->take_records().size() == 3);
  fixture.standby->on_log_progress(6, 5);
  CHECK(fixture.answers() == std::vector{Durable{6, 6, 5}});
  CHECK(fixture.answers().empty());
  CHECK(fixture.standby->end() == fixture.log.end());
}

TEST_CASE("records are acknowledged before they are written only where that is waited for") {
  for (const auto mode : {ReplicationMode::async, ReplicationMode::received,
                          ReplicationMode::written, ReplicationMode::flushed}) {
    INFO("mode ", static_cast<int>(mode));
    StandbyFixture fixture(mode);
    fixture.follow();
    fixture.take(fixture.log.frame(4, 6));
    const bool at_once = mode == ReplicationMode::async || mode == ReplicationMode::received;
    CHECK((fixture.answers() == std::vector{Durable{6, 3, 3}}) == at_once);
    fixture.standby->on_log_progress(6, 3);
    CHECK(fixture.answers() == std::vector{Durable{6, 6, 3}});
  }
}

TEST_CASE("a standby that closes the link for a reason of its own is no longer in sync") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(Ping{3, true, 1});
  REQUIRE(fixture.standby->in_sync());
  SUBCASE("its owner withdraws") {
    fixture.standby->withdraw();
  }
  SUBCASE("a frame is unexpected") {
    fixture.take(Durable{});
  }
  SUBCASE("its disk is low") {
    fixture.standby->set_disk_low(true);
    CHECK(fixture.standby->wants_primary());
    fixture.take(Ping{3, true, 2});
    CHECK_FALSE(fixture.standby->wants_primary());
    fixture.standby->set_disk_low(false);
  }
  CHECK_FALSE(fixture.standby->in_sync());
  CHECK(fixture.standby->phase() == Phase::absent);
  CHECK(fixture.standby->wants_primary());
}

TEST_CASE("a welcome that cannot be followed ends the link, and the term stays as it was") {
  StandbyFixture fixture;
  (void)fixture.connect();
  Welcome welcome = fixture.welcome(Welcome::Method::stream, 4);
  bool alarm = true;
  SUBCASE("of a feature level above ours") {
    welcome.feature_level = kFeatureLevel + 1;
  }
  SUBCASE("of a term that is over") {
    welcome.term = {1, 0};
  }
  fixture.take(welcome);
  CHECK(fixture.hang_up().alarm == alarm);
  CHECK(fixture.standby->term_seen() == Term{1, 1});
  CHECK(fixture.answers().empty());
}

TEST_CASE("a stream that begins elsewhere than behind this log ends the link") {
  for (const Lsn lsn : {Lsn{3}, Lsn{5}}) {
    INFO("lsn ", lsn);
    StandbyFixture fixture;
    (void)fixture.connect();
    fixture.take(fixture.welcome(Welcome::Method::stream, lsn));
    CHECK(demands_of<HangUp>(fixture.standby->take_actions()).size() == 1);
    CHECK(fixture.standby->phase() == Phase::absent);
  }
}

TEST_CASE("a tail is cut off behind the tables only, and only if it is there") {
  const auto demands_at = [](Lsn lsn) {
    StandbyFixture fixture;
    (void)fixture.connect();
    fixture.take(fixture.welcome(Welcome::Method::cut, lsn));
    CHECK(fixture.standby->phase() == Phase::absent);
    return fixture.standby->take_actions();
  };
  const auto cuts = demands_of<CutTail>(demands_at(2));
  REQUIRE(cuts.size() == 1);
  CHECK(cuts[0].lsn == 2);
  for (const Lsn lsn : {Lsn{0}, Lsn{1}, Lsn{3}, Lsn{4}}) {
    INFO("lsn ", lsn);
    const auto demands = demands_at(lsn);
    CHECK(demands_of<CutTail>(demands).empty());
    CHECK(demands_of<HangUp>(demands).size() == 1);
  }
}

TEST_CASE("the pieces of a snapshot are the shell's to take, in their order") {
  StandbyFixture fixture;
  (void)fixture.connect();
  fixture.take(fixture.welcome(Welcome::Method::snapshot, 2));
  CHECK(fixture.standby->phase() == Phase::snapshot);
  CHECK(fixture.standby->snapshot_fork() == 2);
  (void)fixture.standby->take_actions();
  SnapshotBegin begin;
  begin.snapshot = 9;
  fixture.take(begin);
  fixture.take(SnapshotRows{Table::sessions, {{"k", "v"}}});
  fixture.take(SnapshotEnd{1, 5});
  const auto demands = fixture.standby->take_actions();
  REQUIRE(demands.size() == 3);
  CHECK(std::get<StartSnapshot>(demands[0]).begin == begin);
  CHECK(std::get<SnapshotRows>(demands[1]).rows.size() == 1);
  CHECK(std::get<SnapshotEnd>(demands[2]) == SnapshotEnd{1, 5});
  fixture.standby->snapshot_taken(1);
  const auto taken = frames_of<SnapshotTaken>(fixture.standby->take_frames());
  CHECK(taken == std::vector{SnapshotTaken{1}});
  fixture.take(Ping{4, false});  // The link lives while rows are written.
  CHECK(fixture.answers().size() == 1);
  CHECK(fixture.state.session_count() == 1);
}

TEST_CASE("rows that are taken after the link was lost are told to nobody") {
  StandbyFixture fixture;
  (void)fixture.connect();
  fixture.take(fixture.welcome(Welcome::Method::snapshot, 2));
  fixture.standby->disconnected();
  fixture.standby->snapshot_taken(1);
  CHECK(fixture.standby->take_frames().empty());
}

TEST_CASE("a frame that does not belong to the phase ends the link and changes nothing") {
  StandbyFixture fixture;
  Frame frame;
  SUBCASE("while it greets") {
    (void)fixture.connect();
    SUBCASE("records") {
      frame = fixture.log.frame(4, 6, 6);
    }
    SUBCASE("a digest") {
      frame = StateDigest{3, 0, 10, 1};
    }
    SUBCASE("a snapshot") {
      frame = SnapshotBegin{};
    }
    SUBCASE("rows") {
      frame = SnapshotRows{};
    }
    SUBCASE("the end of a snapshot") {
      frame = SnapshotEnd{};
    }
  }
  SUBCASE("while it follows") {
    fixture.follow();
    SUBCASE("a second welcome") {
      frame = fixture.welcome(Welcome::Method::cut, 2);
    }
    SUBCASE("a snapshot") {
      frame = SnapshotBegin{};
    }
    SUBCASE("a hello") {
      frame = Hello{};
    }
    SUBCASE("an acknowledgement") {
      frame = Durable{};
    }
    SUBCASE("what a standby finds") {
      frame = Differs{};
    }
    SUBCASE("rows that were taken") {
      frame = SnapshotTaken{};
    }
  }
  SUBCASE("while it takes a snapshot") {
    (void)fixture.connect();
    fixture.take(fixture.welcome(Welcome::Method::snapshot, 2));
    (void)fixture.standby->take_actions();
    SUBCASE("records") {
      frame = fixture.log.frame(4, 6, 6);
    }
    SUBCASE("a digest") {
      frame = StateDigest{3, 0, 10, 1};
    }
  }
  const std::uint64_t before = fixture.state.digest();
  fixture.take(frame);
  (void)fixture.hang_up();
  CHECK(fixture.state.digest() == before);
  CHECK(fixture.standby->end() == fixture.log.position(3));
  CHECK(fixture.standby->take_records().empty());
  CHECK_FALSE(fixture.standby->differs());
}

TEST_CASE("what was on its way when the link was given up is not looked at") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(Hello{});
  (void)fixture.hang_up();
  fixture.take(fixture.log.frame(4, 6, 6));
  fixture.take(Outdated{{2, 1}, 3});
  CHECK(fixture.standby->take_actions().empty());
  CHECK(fixture.standby->end() == fixture.log.position(3));
}

TEST_CASE("a refusal ends the link; only that of a feature level is for somebody to know") {
  const auto hang_up_of = [](Refused::Why why) {
    StandbyFixture fixture;
    (void)fixture.connect();
    fixture.take(Refused{why, {9, 9}, {{9, 9}, 40, 4}, "not here"});
    CHECK(fixture.standby->primary_end().lsn == 40);
    CHECK(fixture.standby->term_seen() == Term{1, 1});
    return fixture.hang_up();
  };
  CHECK_FALSE(hang_up_of(Refused::Why::not_primary).alarm);
  CHECK_FALSE(hang_up_of(Refused::Why::busy).alarm);
  CHECK(hang_up_of(Refused::Why::feature_level).alarm);
  CHECK(hang_up_of(Refused::Why::busy).reason.find("not here") != std::string::npos);
}

TEST_CASE("a standby is in sync when the primary says so, and until it says otherwise") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(Ping{4, false});
  CHECK_FALSE(fixture.standby->in_sync());
  CHECK(fixture.standby->take_actions().empty());
  fixture.take(Ping{4, true});
  CHECK(fixture.standby->in_sync());
  CHECK(demands_of<PersistInSync>(fixture.standby->take_actions()).size() == 1);
  fixture.take(Ping{4, true});
  CHECK(fixture.standby->take_actions().empty());
  SUBCASE("by a ping") {
    fixture.take(Ping{4, false});
    CHECK_FALSE(fixture.standby->in_sync());
  }
  SUBCASE("by going on alone, which is noted") {
    fixture.take(Outdated{{2, 1}, 4});
    CHECK_FALSE(fixture.standby->in_sync());
    CHECK(demands_of<PersistOutdated>(fixture.standby->take_actions()).size() == 1);
  }
  SUBCASE("not by silence") {
    fixture.standby->disconnected();
    CHECK(fixture.standby->in_sync());
    (void)fixture.connect();
    CHECK(fixture.standby->in_sync());
  }
  SUBCASE("a new welcome means that it may have gone on alone meanwhile") {
    fixture.standby->disconnected();
    (void)fixture.connect();
    fixture.take(fixture.welcome(Welcome::Method::stream, 4));
    CHECK_FALSE(fixture.standby->in_sync());
  }
  SUBCASE("not by one whose term is over") {
    fixture.standby->disconnected();
    (void)fixture.connect();
    Welcome old = fixture.welcome(Welcome::Method::stream, 4);
    old.term = {1, 1};
    fixture.take(old);
    CHECK(fixture.standby->in_sync());
  }
}

TEST_CASE("a ping before the welcome says nothing of this log") {
  StandbyFixture fixture;
  (void)fixture.connect();
  fixture.take(Ping{6, true});
  CHECK_FALSE(fixture.standby->in_sync());
  CHECK(fixture.answers().empty());
  CHECK_FALSE(fixture.standby->take_tables().has_value());
}

TEST_CASE("a standby that differs says so, ends the link and wants a snapshot from then on") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(Ping{4, true});
  (void)fixture.standby->take_actions();
  (void)fixture.standby->take_frames();
  SUBCASE("by its digest") {
    fixture.take(StateDigest{3, 0, 10, fixture.state.digest(0, 10) + 1});
  }
  SUBCASE("by a record that does not follow") {
    fixture.take(fixture.log.frame(5, 6));
  }
  const auto differs = frames_of<Differs>(fixture.standby->take_frames());
  REQUIRE(differs.size() == 1);
  CHECK(differs[0].lsn == 3);
  CHECK(fixture.hang_up().alarm);
  CHECK(fixture.standby->differs());
  CHECK_FALSE(fixture.standby->in_sync());
  CHECK(fixture.connect().wants_snapshot);
}

TEST_CASE("the same digest is no difference, and is answered by it") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(fixture.log.frame(4, 6));
  (void)fixture.standby->take_frames();
  const StateDigest theirs{6, 0, 10, fixture.log.state.digest(0, 10)};
  fixture.take(StateDigest(theirs));
  const auto answers = frames_of<StateDigest>(fixture.standby->take_frames());
  REQUIRE(answers.size() == 1);
  CHECK(answers[0] == theirs);
  CHECK(fixture.standby->take_actions().empty());
  CHECK(fixture.standby->phase() == Phase::following);
}

TEST_CASE("a primary that says nothing is given up after the time-out") {
  StandbyFixture fixture;
  SUBCASE("while it greets") {
    (void)fixture.connect();
  }
  SUBCASE("while it is followed") {
    fixture.follow();
  }
  fixture.now += 1'999ms;
  fixture.standby->tick(fixture.now);
  CHECK(fixture.standby->phase() != Phase::absent);
  fixture.now += 1ms;
  CHECK(fixture.standby->next_due() <= fixture.now);
  fixture.standby->tick(fixture.now);
  CHECK_FALSE(fixture.hang_up().alarm);
}

TEST_CASE("each frame of the primary puts the time-out off") {
  StandbyFixture fixture;
  fixture.follow();
  for (int i = 0; i < 5; ++i) {
    fixture.now += 1'500ms;
    fixture.standby->tick(fixture.now);
    fixture.take(Ping{4, false});
  }
  CHECK(fixture.standby->phase() == Phase::following);
  CHECK(fixture.standby->last_frame_at() == fixture.now);
  fixture.standby->disconnected();
  fixture.standby->tick(fixture.now + 10'000ms);
  CHECK(fixture.standby->take_actions().empty());
}

TEST_CASE("a frame for another part of the node restarts the timeout, too") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.now += 60'000ms;  // The process was stopped, and frames are still unread.
  fixture.standby->note_traffic(fixture.now);
  fixture.standby->tick(fixture.now);
  CHECK(fixture.standby->phase() == Phase::following);
}

TEST_CASE("nothing is acknowledged to nobody, and the next primary learns of it") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(fixture.log.frame(4, 5));
  fixture.standby->disconnected();
  fixture.write();
  CHECK(fixture.standby->take_frames().empty());
  const Hello hello = fixture.connect();
  CHECK(hello.end == fixture.log.position(5));
  CHECK(hello.history == TermHistory{{{1, 1}, 1}, {{2, 1}, 5}});
  CHECK(hello.term_seen == Term{2, 1});
  fixture.take(fixture.welcome(Welcome::Method::stream, 6));
  CHECK(fixture.answers() == std::vector{Durable{5, 5, 5}});
}

namespace {

// A standby that is in sync, and has received a record every 10 ms for a second.
struct SteadyStandby : StandbyFixture {
  SteadyStandby() {
    follow();
    take(log.frame(4, 6));
    take(Ping{6, true, 1});
    for (int i = 0; i < 100; ++i) send_session();
    REQUIRE_FALSE(is_current());
    (void)standby->take_actions();
  }
  void send(const Record& record) {
    now = now + 10ms;
    take(Records{record.position.lsn, record.position.lsn, false, {record.bytes}});
  }
  void send_session() {
    const std::size_t number = log.records.size();
    send(log.add({opened(static_cast<SessionId>(number), std::to_string(number))}));
  }
  [[nodiscard]] bool is_current() const { return state.digest() == log.state.digest(); }
};

using EndBatch = void (*)(SteadyStandby&);
const std::vector<EndBatch> kBatchEnds{
    [](SteadyStandby& node) {
      node.take(Ping{6, true, 2});
    },
    [](SteadyStandby& node) {
      node.take(HandOver{HandOver::Kind::offered, node.log.end(), {}});
    },
    [](SteadyStandby& node) { node.standby->disconnected(); },
    [](SteadyStandby& node) { node.standby->apply_deferred(); },
    [](SteadyStandby& node) { (void)node.standby->take_tables(); },
    [](SteadyStandby& node) { node.send(node.log.add_idle(40'000)); },
    [](SteadyStandby& node) {
      node.now = node.now + 60ms;
      node.send_session();
    }};

}  // namespace

TEST_CASE("a steady stream is written at once, and applied before anything needs the State") {
  for (std::size_t end = 0; end < kBatchEnds.size(); ++end) {
    CAPTURE(end);
    SteadyStandby node;
    for (std::size_t i = 0; i <= end; ++i) node.send_session();
    CHECK(node.standby->take_records().size() == node.log.records.size() - 3);
    CHECK_FALSE(node.is_current());
    kBatchEnds[end](node);
    CHECK(node.is_current());
    CHECK(node.standby->end() == node.log.end());
    CHECK_FALSE(node.standby->differs());
  }
}

TEST_CASE("a deferred record that does not fit the State prevents a takeover and a round") {
  for (std::size_t end = 0; end < kBatchEnds.size(); ++end) {
    CAPTURE(end);
    SteadyStandby node;
    node.state.apply(SessionEnded{kAnn});
    node.send(node.log.add({stored(3, "t"), queued(kAnn, 3, 2)}));
    node.write();
    kBatchEnds[end](node);
    CHECK(node.standby->differs());
    CHECK(demands_of<TakeOver>(node.standby->take_actions()).empty());
    CHECK(node.standby->tables_at() == 2);
  }
}

TEST_CASE("a damaged record in a steady stream is not written") {
  SteadyStandby node;
  node.write();
  const Record record = node.log.add_idle();
  std::string damaged(record.bytes.joined());
  damaged[damaged.size() / 2] ^= 1;
  node.send({record.position, SharedBytes(std::move(damaged))});
  CHECK(node.standby->take_records().empty());
  CHECK(node.hang_up().alarm);
}
