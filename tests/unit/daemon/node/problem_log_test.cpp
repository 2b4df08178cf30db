#include "daemon/node/problem_log.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace tandemq {

TEST_CASE("slow acknowledgements are a problem of the standby only if there is one") {
  std::vector<std::string> lines;
  const auto write = [&](const std::string& text) { lines.push_back(text); };
  for (const auto& [fsync_ms, has_standby] :
       {std::pair(390UL, true), {1UL, true}, {390UL, false}, {1UL, false}}) {
    Fixture fixture;
    lines.clear();
    CommitTimings timings;
    ProblemLog log(write, write);
    log.poll(fixture.context(), timings, fixture.now);
    for (int i = 0; i < 10; ++i) {
      timings.commit_ns.observe(400'000'000);
      timings.fsync_ns.observe(fsync_ms * 1'000'000);
    }
    PairStatus pair;
    pair.peer.connected = pair.peer.in_sync = has_standby;
    log.watch_standby(fixture.context().telemetry.notes.problems, pair, fixture.now + 10s);
    log.poll(fixture.context(), timings, fixture.now + 10s);
    REQUIRE(lines.size() == 1);
    CHECK(lines[0].find("Acknowledgements take 400 ms, because") != std::string::npos);
    CHECK((lines[0].find("standby") != std::string::npos) == (fsync_ms == 1 && has_standby));
    log.poll(fixture.context(), timings, fixture.now + 200s);
    REQUIRE(lines.size() == 2);
    CHECK(lines[1].starts_with("problem resolved, 1 time"));
  }
}

TEST_CASE("a standby that stays away is a problem, one that comes back is none") {
  Problems problems;
  PairStatus pair;
  pair.peer.address = "192.0.2.2:7201";
  const Instant start{1'700'000'000'000};
  for (int i = 0; i < 9; ++i) note_nodes(problems, "a", pair, start + i * 500ms);
  CHECK(problems.list().empty());
  note_nodes(problems, "a", pair, start + 5'000ms);
  REQUIRE(problems.list().size() == 1);
  CHECK(finding_of(problems.list()[0]) ==
        "The other node of the pair is not connected (it does not respond).");
  bool stays = false;
  SUBCASE("it stays away") {
    stays = true;
  }
  SUBCASE("it is back") {
    pair.peer.connected = true;
  }
  SUBCASE("it is the primary now, and has a copy of the row") {
    pair.peer.address = "192.0.2.1:7201";
  }
  note_nodes(problems, "a", pair, start + 5'500ms);
  static_cast<void>(problems.poll(start + 5'500ms));
  CHECK(problems.list()[0].resolved != stays);
}

TEST_CASE("a primary that cannot check its floating address has a problem until it can") {
  Problems problems;
  PairStatus pair;
  pair.peer.connected = true;
  pair.vip_report.fault = failover::VipReport::Fault::check_fails;
  pair.vip_report.problem = "no key";
  const Instant start{1'700'000'000'000};
  note_nodes(problems, "a", pair, start);
  REQUIRE(problems.list().size() == 1);
  CHECK(problems.list()[0].kind == ProblemKind::vip_unchecked);
  CHECK(problems.list()[0].detail == "no key");
  pair.vip_report = {};
  note_nodes(problems, "a", pair, start + 1s);
  static_cast<void>(problems.poll(start + 1s));
  CHECK_FALSE(problems.is_open(ProblemKind::vip_unchecked, "a"));
}

TEST_CASE("a primary has the problems of its standby's sinks while the standby reports them") {
  Problems problems;
  PairStatus pair;
  pair.peer.connected = true;
  pair.peer.node = "b";
  pair.peer.sink_problems = {{"$sink/kafka", "no topic"}, {"$sink/postgresql", "no table"}};
  const Instant start{1'700'000'000'000};
  note_nodes(problems, "a", pair, start);
  CHECK(problems.open(ProblemKind::standby_sink).size() == 2);
  pair.peer.sink_problems.erase("$sink/postgresql");
  note_nodes(problems, "a", pair, start + 1s);
  const auto open = problems.open(ProblemKind::standby_sink);
  REQUIRE(open.size() == 1);
  CHECK(open.front().subject == "$sink/kafka");
  CHECK(finding_of(open.front()) ==
        "On the standby 'b', this sink could not work after a failover: no topic.");
}

TEST_CASE("a node that serves no clients says so, with what to do, until there is a primary") {
  Problems problems;
  const Instant start{1'700'000'000'000};
  const auto wait = [&](const std::string& waits, int from_s) {
    for (int i = 0; i < 10; ++i)
      note_waiting(problems, "b", waits, (start + Seconds(from_s)) + i * 500ms);
  };
  wait("The other node has restarted and is about to become primary.", 0);
  CHECK(problems.list().empty());
  wait("This node sees no primary. If the other node is off: run 'tandemqctl promote' here.", 10);
  REQUIRE(problems.list().size() == 1);
  CHECK(line_of(problems.list()[0]) ==
        "b: Serves no clients. This node sees no primary. If the other node is off: run "
        "'tandemqctl promote' here.");
  CHECK_FALSE(problems.list()[0].resolved);
  wait("", 20);
  CHECK(problems.list()[0].resolved);
}

TEST_CASE("a disk that is nearly full is a problem of its node") {
  Problems problems;
  Config config;
  config.node_id = "a";
  config.data_dir = "/var/lib/tandemq";
  const Instant now{1'700'000'000'000};
  note_disk(problems, config, now);
  REQUIRE(problems.list().size() == 1);
  CHECK(line_of(problems.list()[0]) ==
        "a: Its disk is nearly full, so no new messages are stored. Free some space on the disk of "
        "/var/lib/tandemq. 'tandemqctl doctor' shows how much is free.");
}

TEST_CASE("a certificate is a problem if it has expired or its renewal is late") {
  const auto found = [](Seconds expires_in, Seconds validity) {
    Problems problems;
    note_certificates(problems, {{"mqtts://0.0.0.0:8883", expires_in, validity}},
                      Instant{1'700'000'000'000});
    return problems.list().empty() ? "" : finding_of(problems.list()[0]);
  };
  CHECK(found(Days(15), Days(365)).empty());
  CHECK(found(Days(13), Days(365)).starts_with("The certificate of this listener expires in 13 "));
  CHECK(found(0s, Days(365)).find("has expired") != std::string::npos);
  CHECK(found(Days(244), Days(7'300)).empty());
  CHECK_FALSE(found(Days(243), Days(7'300)).empty());
  // One of a day is renewed every few hours.
  CHECK(found(7h, 24h).empty());
  CHECK(found(5h, 24h).find("expires in 5 h") != std::string::npos);
}

TEST_CASE("a follower at another site that is away, behind or leads is a problem") {
  const Instant start{1'700'000'000'000};
  const auto found = [&](const PairStatus& pair) {
    Problems problems;
    for (int i = 0; i < 31; ++i) note_nodes(problems, "a", pair, start + Seconds(i));
    return problems.list().empty()
               ? ""
               : problems.list()[0].subject + ": " + finding_of(problems.list()[0]);
  };
  PairStatus pair;
  pair.peer.connected = true;
  CHECK(found(pair).empty());
  pair.follower_listen = "0.0.0.0:7402";
  CHECK(found(pair) ==
        "0.0.0.0:7402: No follower at another site is connected here: none has connected since "
        "this node became the primary.");
  FollowerStatus& follower = pair.followers.emplace_back();
  follower.node = "far";
  follower.seen_ago = 90'000ms;
  CHECK(found(pair).starts_with(
      "far: No follower at another site is connected here: it was last seen "));
  follower.connected = true;
  follower.lag_time = 59'000ms;
  CHECK(found(pair).empty());
  follower.lag_time = 61'000ms;
  follower.lag_records = 700;
  CHECK(found(pair).find("it lacks 700 records of the last ") != std::string::npos);
  follower.promoted_in_term = 1'007;
  CHECK(found(pair).starts_with("far: Is a second primary, at another site"));
}

TEST_CASE("a node that has become the primary no longer has the problems of a standby") {
  using enum ProblemKind;
  for (const ProblemKind kind : {standby_not_ready, standby_behind, modes_differ, settings_differ,
                                 clocks_differ, versions_differ, vip_on_standby, standby_bridge}) {
    CAPTURE(rule_of(kind).name);
    const Instant now{1'000'000};
    Problems problems;
    problems.apply_shared(encode_problem({kind, "b", {}, "detail", {}, now, now}));
    REQUIRE(problems.is_open(kind, "b"));
    PairStatus pair;
    pair.peer.node = "a";
    note_nodes(problems, "b", pair, now);
    ProblemLog(nullptr, nullptr).watch_standby(problems, pair, now);
    problems.poll(now);
    CHECK_FALSE(problems.is_open(kind, "b"));
  }
}

TEST_CASE("only the problems of a pair mention a second node") {
  using enum ProblemKind;
  const std::vector of_pair = {no_heartbeats,  port_blocked,      vip_conflict,   no_standby,
                               standby_behind, modes_differ,      kubernetes_api, relay_failed,
                               resyncing,      two_primary_sites, standby_sink,   standby_not_ready,
                               unreachable,    set_aside,         needs_standby,  settings_differ,
                               standby_bridge};
  for (std::size_t i = 0; i < kProblemKinds; ++i) {
    const ProblemRule& rule = rule_of(static_cast<ProblemKind>(i));
    if (std::ranges::count(of_pair, rule.kind) > 0) continue;
    const std::string text = std::string(rule.finding) + std::string(rule.remedy);
    for (const char* words :
         {"standby", "other node", "both nodes", "either node", "take over", "failover"})
      CHECK_MESSAGE(text.find(words) == std::string::npos, text);
  }
}

TEST_CASE("a standby that does not get or stay in sync is one lasting problem") {
  Problems problems;
  ProblemLog log(nullptr, nullptr);
  Instant now{1'700'000'000'000};
  // Each letter is a second in which the standby is absent, behind or in sync. Returns the number
  // of seconds in which the problem was open.
  const auto play = [&](std::string_view states, std::size_t seconds) {
    std::size_t open = 0;
    for (std::size_t i = 0; i < seconds; ++i, now += 1s) {
      PairStatus pair;
      pair.peer.node = "b";
      pair.peer.connected = states[i % states.size()] != 'a';
      pair.peer.in_sync = states[i % states.size()] == 's';
      log.watch_standby(problems, pair, now);
      static_cast<void>(problems.poll(now));
      open += problems.open(ProblemKind::standby_behind).size();
    }
    return open;
  };
  for (const std::string states :
       {"b", "ab", "as", "bs", "abs", "aaaaaaaab", "abbbbbbbb", "assssssss"}) {
    CAPTURE(states);
    CHECK(play(states, 15) == 0);
    play(states, 30);
    CHECK(play(states, 600) == 600);
    play("s", 11);
    CHECK(play("s", 60) == 0);
  }
  // A standby that is merely away is another problem, and its return is none.
  CHECK(play("b", 2) == 0);
  CHECK(play("a", 3'600) == 0);
  CHECK(play("b", 10) == 0);
}

TEST_CASE("the problem of a standby that is held down names the rest of the delay") {
  for (const bool flaps : {false, true}) {
    CAPTURE(flaps);
    Problems problems;
    ProblemLog log(nullptr, nullptr);
    Instant now{1'700'000'000'000};
    PairStatus pair;
    pair.peer.node = "b";
    pair.replication.phase = "streaming";
    // Returns the detail of the problem after one more second, or nothing if it is not open.
    const auto detail = [&](bool connected, Milliseconds hold_down_left) {
      pair.peer.connected = connected;
      pair.replication.leading = {0, "alone", 0, 0ms, hold_down_left};
      log.watch_standby(problems, pair, now += 1s);
      static_cast<void>(problems.poll(now));
      const auto open = problems.open(ProblemKind::standby_behind);
      return open.empty() ? "" : open.front().detail;
    };
    CHECK(detail(true, 16s).empty());  // A short delay is not a problem.
    for (int i = 0; i < 3'600; ++i) detail(!flaps || i % 2 == 1, 0s);
    CHECK(detail(true, 299s).ends_with("; it has caught up, and will be readmitted in 4 min 59 s"));
    CHECK(detail(true, 0s).ends_with(flaps ? " times" : " (streaming)"));
  }
}

TEST_CASE("a standby's copy of a problem of the pair ends when no primary renews it") {
  Problems problems;
  PairStatus pair;
  pair.peer.connected = true;
  pair.peer.node = "b";
  pair.peer.different_settings = {"replication.mode"};
  pair.replication.mode = "flushed";
  pair.blocked_ports = pair.peer.blocked_ports = "port 1883";
  pair.vip_conflicts = {{"192.0.2.10", "02:00:00:00:00:04"}};
  const Instant now{1'700'000'000'000};
  note_nodes(problems, "a", pair, now);
  expire_on_standby(problems, now + 5s);
  CHECK(std::ranges::count_if(problems.list(), &Problem::is_open) == 4);
  expire_on_standby(problems, now + 1min);
  CHECK(std::ranges::count_if(problems.list(), &Problem::is_open) == 0);
}

TEST_CASE("a difference between the nodes is a problem only if two reports in a row show it") {
  Problems problems;
  PairStatus same;
  same.peer.connected = true;
  same.peer.node = "b";
  PairStatus different = same;
  different.peer.version = "0.0.1";
  different.peer.clock_offset = -5s;
  different.peer.different_settings = {"listener"};
  different.peer.vip_assigned = true;
  different.vip_address = "192.0.2.10";
  Instant now{1'700'000'000'000};
  const auto observe = [&](const PairStatus& pair, Seconds time) {
    for (const Instant end = now + time; now < end; now += 500ms) {
      note_nodes(problems, "a", pair, now);
      static_cast<void>(problems.poll(now));
    }
    return std::ranges::count_if(problems.list(), &Problem::is_open);
  };
  for (int i = 0; i < 5; ++i) {
    CHECK(observe(different, 10s) == 0);
    CHECK(observe(same, 10s) == 0);
  }
  different.witness.emplace();
  CHECK(observe(different, 12s) == 5);
  CHECK(problems.open(ProblemKind::clocks_differ).at(0).detail == "5 s behind");
  Problems copies;
  copies.apply_shared(problems.take_unshared(10'000));
  CHECK(observe(same, 1s) == 0);
  expire_copies(copies, now);
  CHECK(copies.is_open(ProblemKind::witness_down, "a"));
  expire_copies(copies, now + 1min);
  CHECK(std::ranges::count_if(copies.list(), &Problem::is_open) == 0);
}

TEST_CASE("a long advice for a waiting node keeps its command and its risk") {
  Problems problems;
  const std::string advice = std::string(300, 'x') + ": 'tandemqctl promote --force' loses them.";
  for (int i = 0; i < 10; ++i) note_waiting(problems, "b", "It waits. " + advice, Instant{1'000});
  CHECK(remedy_of(problems.list().at(0)) == advice);
}

TEST_CASE("a new primary keeps the problems of a follower that it has not seen") {
  for (const auto kind : {ProblemKind::follower_disconnected, ProblemKind::follower_lagging}) {
    Instant now{1'000'000};
    Problems problems;
    problems.apply_shared(encode_problem({kind, "far", {}, {}, {}, now, now}));
    PairStatus pair;
    pair.follower_listen = "192.0.2.1:7401";
    const auto is_open_later = [&] {
      for (const Instant end = now + 2min; now < end; now += 500ms) {
        note_nodes(problems, "b", pair, now);
        problems.poll(now);
      }
      return problems.is_open(kind, "far");
    };
    CHECK(is_open_later());
    CHECK(problems.open(kind).size() == 1);
    pair.followers.emplace_back().connected = true;
    CHECK_FALSE(is_open_later());
  }
}

}  // namespace tandemq
