#include "broker/telemetry/problems.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr Instant kStart{1'700'000'000'000};
using Change = Problems::Change;

void see_shared(Problems& problems, Instant now) {
  problems.record({ProblemKind::shared_client_id, "press-7", "192.0.2.7:5000", {}, "192.0.2.9"},
                  now);
}

}  // namespace

TEST_CASE("a problem begins when it was seen often enough in its time, and ends in silence") {
  Problems problems;
  see_shared(problems, kStart);
  see_shared(problems, kStart + 61s);  // Another minute.
  see_shared(problems, kStart + 62s);
  CHECK(problems.list().empty());
  CHECK(problems.poll(kStart + 62s).empty());
  see_shared(problems, kStart + 63s);
  auto news = problems.poll(kStart + 63s);
  REQUIRE(news.size() == 1);
  CHECK(news[0].change == Change::began);
  CHECK(finding_of(news[0].problem) ==
        "Two devices use this client id: 192.0.2.7 and 192.0.2.9. Each disconnects the other one.");
  CHECK(news[0].problem.count == 3);
  CHECK(problems.poll(kStart + 64s).empty());
  // One line a minute as long as it goes on.
  see_shared(problems, kStart + 123s);
  news = problems.poll(kStart + 123s);
  REQUIRE(news.size() == 1);
  CHECK(news[0].change == Change::continues);
  CHECK(problems.open_counts()[static_cast<std::size_t>(ProblemKind::shared_client_id)] == 1);
  news = problems.poll(kStart + Seconds(123 + 300));
  REQUIRE(news.size() == 1);
  CHECK(news[0].change == Change::ended);
  CHECK(problems.poll(kStart + 10'000s).empty());
  REQUIRE(problems.list().size() == 1);
  CHECK(problems.list()[0].resolved);
}

TEST_CASE("the log hides the connections of a client only after it has shown some of them") {
  Problems problems;
  for (int i = 0; i < 9; ++i) see_shared(problems, kStart);
  CHECK_FALSE(problems.hides_connections("press-7"));
  see_shared(problems, kStart);
  CHECK(problems.hides_connections("press-7"));
  CHECK_FALSE(problems.hides_connections("press-8"));
}

TEST_CASE("a storm of one kind pushes out the quietest row of this kind and no other") {
  Problems problems;
  problems.record({ProblemKind::denied, "old", {}, "t", "publish to"}, kStart);
  for (int i = 0; i < 100'000; ++i) {
    const std::string client = "c" + std::to_string(i);
    problems.record({ProblemKind::refused, client}, kStart + Milliseconds(i));
    problems.record({ProblemKind::reconnects, client},
                    kStart + Milliseconds(i));  // Never ten times.
  }
  const std::vector<Problem> all = problems.list();
  CHECK(all.size() == Problems::kRowsMax + 1);
  CHECK(all.back().subject == "old");
  CHECK(all.front().subject == "c99999");
  CHECK(problems.seen_counts()[static_cast<std::size_t>(ProblemKind::refused)] == 100'000);
}

TEST_CASE("slow flapping is found in a fleet of any size, but a short burst is not flapping") {
  for (const std::size_t fleet : {1U, 501U, 19'000U}) {
    Problems problems;
    for (int i = 0; i < 9; ++i) problems.record({ProblemKind::flapping, "burst"}, kStart);
    for (int round = 0; round < 6; ++round)
      for (std::size_t i = 0; i < fleet; ++i)
        problems.record({ProblemKind::flapping, std::to_string(i)},
                        kStart + round * 45s + Milliseconds(i));
    CHECK(problems.open(ProblemKind::flapping).size() == std::min(fleet, Problems::kRowsMax));
  }
}

TEST_CASE("the worst problem that goes on is first, and those that are over are last") {
  Problems problems;
  problems.record({ProblemKind::queue_full, "over"}, kStart);
  static_cast<void>(problems.poll(kStart + 100s));
  problems.record({ProblemKind::denied, "mild"}, kStart + 101s);
  problems.record({ProblemKind::loop, "bad", {}, "t", "500", 500}, kStart + 100s);
  const std::vector<Problem> all = problems.list();
  REQUIRE(all.size() == 3);
  CHECK(all[0].subject == "bad");
  CHECK(all[1].subject == "mild");
  CHECK(all[2].subject == "over");
}

TEST_CASE("a kind with many culprits leaves room for the others") {
  Problems problems;
  for (int i = 0; i < 50; ++i)
    problems.record({ProblemKind::server_certificate, "192.0.2." + std::to_string(i)},
                    kStart + Seconds(i));
  problems.record({ProblemKind::denied, "press-7", {}, "hall/1", "publish to"}, kStart);
  const std::vector<Problem> first = first_of_each_kind(problems.list());
  REQUIRE(first.size() == 4);
  CHECK(first[0].subject == "192.0.2.49");
  CHECK(first[1].others == 0);
  CHECK(first[2].others == 47);
  CHECK(first[3].subject == "press-7");
  CHECK(remedy_of(first[3]).ends_with(": tandemqctl acl test publish --client=press-7 hall/1"));
}

TEST_CASE("a standby learns what has changed, in pieces, and bytes that are cut short do no harm") {
  Problems primary;
  for (int i = 0; i < 50; ++i) {
    const std::string client = "c" + std::to_string(i);
    primary.record({ProblemKind::refused, client, "192.0.2.7:1", "why"}, kStart + Seconds(i));
  }
  Problems standby;
  std::size_t pieces = 0;
  for (std::string rows = primary.take_unshared(500); !rows.empty();
       rows = primary.take_unshared(500)) {
    ++pieces;
    standby.apply_shared(rows);
    for (std::size_t size = 0; size < rows.size(); ++size)
      Problems().apply_shared(ByteView(rows).substr(0, size));
  }
  CHECK(pieces > 1);
  const auto theirs = primary.list();
  const auto ours = standby.list();
  REQUIRE(ours.size() == theirs.size());
  for (std::size_t i = 0; i < ours.size(); ++i) {
    CHECK(ours[i].subject == theirs[i].subject);
    CHECK(ours[i].since == theirs[i].since);
    CHECK(finding_of(ours[i]) == finding_of(theirs[i]));
  }
  CHECK(primary.take_unshared(500).empty());
  primary.record({ProblemKind::refused, "c7"}, kStart + 100s);
  standby.apply_shared(primary.take_unshared(500));
  CHECK(standby.list()[0].count == 2);
  CHECK(standby.poll(kStart + 100s).empty());  // The primary has logged them.
}

TEST_CASE("no remedy has an unquoted name in a command, or a name that was cut") {
  for (std::size_t kind = 0; kind < kProblemKinds; ++kind) {
    const std::string_view remedy = rule_of(static_cast<ProblemKind>(kind)).remedy;
    INFO(remedy);
    const std::size_t command = std::min(remedy.find("tandemqctl "), remedy.size());
    for (const char* field : {"{subject}", "{address}", "{detail}", "{other}"})
      CHECK(remedy.find(field, command) == remedy.npos);
    if (remedy.find(" argument}") != remedy.npos) CHECK(remedy.ends_with(" argument}"));
  }
  Problem problem;
  problem.kind = ProblemKind::queue_full;
  problem.subject = "a b; touch x";
  CHECK(remedy_of(problem).ends_with(": tandemqctl sessions delete 'a b; touch x'"));
  problem.subject = std::string(Problems::kTextMax, 'x');
  CHECK(remedy_of(problem).ends_with(": tandemqctl sessions delete NAME"));
}

TEST_CASE("a problem that logs itself is listed, and adds no line to the log") {
  Problems problems;
  problems.record({ProblemKind::kubernetes_api, "mq-0", {}, "cannot get the Lease", {}, 4}, kStart);
  CHECK(problems.poll(kStart).empty());
  CHECK(problems.is_open(ProblemKind::kubernetes_api, "mq-0"));
  CHECK(first_of_each_kind(problems.list()).size() == 1);
}

TEST_CASE("why a bridge is down is kept with the advice at its end") {
  Problems problems;
  const std::string why = std::string(Problems::kTextMax, 'x') + "; set another client_id";
  problems.record({ProblemKind::bridge_down, "$bridge/west", {}, why}, Instant{1'000});
  Problems standby;
  standby.apply_shared(problems.take_unshared(10'000));
  CHECK(standby.list().at(0).detail == why);
}

TEST_CASE("the time without a primary resolves no inherited problem") {
  for (std::size_t i = 0; i < kProblemKinds; ++i) {
    const ProblemRule& rule = rule_of(static_cast<ProblemKind>(i));
    INFO(rule.name);
    Problems successor;
    successor.apply_shared(encode_problem({rule.kind, "x", {}, {}, {}, kStart, kStart}));
    const auto is_open_after = [&](Seconds time) {
      successor.poll(kStart + rule.resolved_after + time);
      return successor.is_open(rule.kind, "x");
    };
    CHECK(is_open_after(0s));
    CHECK(is_open_after(rule.kind == ProblemKind::unacknowledged ? 70s : 9s));
    CHECK_FALSE(is_open_after(90s));
  }
}

}  // namespace tandemq
