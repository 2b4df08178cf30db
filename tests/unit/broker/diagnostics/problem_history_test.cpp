#include "broker/diagnostics/problem_history.hpp"

#include "base/fmt.hpp"

#include <utility>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

// Two nodes with one timeline. Each step takes a second.
struct RecordingPair {
  static constexpr Instant kFirst{1'700'000'000'000};
  static constexpr Milliseconds kAhead = 1h;
  struct Memory {
    Problems problems;
    ProblemHistory history;
  };

  void poll() {
    const std::string rows = nodes[primary].problems.take_unshared(1'000'000);
    nodes[primary == "a" ? "b" : "a"].problems.apply_shared(rows);
    for (auto& [node, memory] : nodes) {
      for (auto entry :
           memory.history.poll(memory.problems, {node, node == primary, now, kAhead})) {
        entry.node = node;
        entries.push_back(std::move(entry));
      }
    }
    now += 1s;
  }
  void begin(const std::string& node, ProblemKind kind, const std::string& subject) {
    nodes[node].problems.record({kind, subject, {}, {}, {}, rule_of(kind).times}, now);
    poll();
  }
  void role(const std::string& node, const std::string& code) {
    if (code == "started") nodes.erase(node);
    if (code == "rejoins") {
      nodes[node].problems = Problems();
      nodes[node].history.on_problems_lost();
    }
    if (code == "took_over" || code == "serves") primary = node;
    entries.push_back(
        {.at = now - kAhead, .kind = timeline::Kind::role, .node = node, .code = code});
    now += 1s;
  }
  // Returns "SUBJECT START-END" for each episode, with "?" after an unknown end.
  std::string episodes(std::string_view peer = {}) {
    std::string text;
    for (const auto& episode :
         problem_episodes(entries, nodes[primary].problems.list(), peer, kAhead))
      text += fmt::format(
          "{} {}-{}{};", episode.problem.subject, (episode.problem.since - kFirst) / 1s,
          episode.ended_at.is_never() ? "" : std::to_string((episode.ended_at - kFirst) / 1s),
          episode.was_interrupted ? "?" : "");
    return text;
  }

  std::map<std::string, Memory> nodes;
  std::string primary = "a";
  std::vector<timeline::Entry> entries;
  Instant now = kFirst;
};

}  // namespace

TEST_CASE("a problem is one episode across a failover, and does not outlast both nodes") {
  RecordingPair pair;
  pair.role("b", "standby");
  pair.begin("a", ProblemKind::queue_full, "x");
  pair.begin("a", ProblemKind::queue_full, "y");
  pair.role("b", "took_over");
  pair.role("a", "started");
  pair.nodes["b"].problems.end(ProblemKind::queue_full, "x");
  pair.poll();
  CHECK(pair.entries.size() == 6);
  CHECK(pair.episodes() == "x 1-5;y 2-;");
  pair.role("a", "started");
  pair.role("a", "serves");
  pair.role("b", "started");
  CHECK(pair.episodes() == "x 1-5;y 2-7?;");
  pair.begin("a", ProblemKind::queue_full, "y");
  CHECK(pair.episodes() == "x 1-5;y 2-7?;y 9-;");
}

TEST_CASE("each node records the problems of its own machine") {
  RecordingPair pair;
  pair.begin("a", ProblemKind::disk_full, "a");
  pair.begin("b", ProblemKind::disk_full, "b");
  CHECK(pair.entries.size() == 2);
  CHECK(pair.episodes("b") == "a 0-;b 1-;");
  pair.role("b", "started");
  CHECK(pair.episodes("b") == "a 0-;b 1-2?;");
}

TEST_CASE("a warning that comes true ends, but is not recorded as resolved") {
  RecordingPair pair;
  pair.begin("a", ProblemKind::queue_near_limit, "x");
  pair.nodes["a"].problems.end(ProblemKind::queue_near_limit, "x");
  pair.begin("a", ProblemKind::queue_full, "x");
  CHECK((pair.entries.back().kind == timeline::Kind::problem));
  CHECK(pair.entries.back().text.starts_with("This warning has come true"));
  CHECK(pair.episodes() == "x 0-1;x 1-;");
}

TEST_CASE("a problem of a machine is one episode across a change of role") {
  for (std::size_t i = 0; i < kProblemKinds; ++i) {
    const auto kind = static_cast<ProblemKind>(i);
    if (!is_about_machine(kind)) continue;
    INFO(rule_of(kind).name);
    RecordingPair pair;
    pair.begin("b", kind, "b");
    pair.role("b", "rejoins");
    pair.poll();
    pair.begin("b", kind, "b");
    CHECK(pair.entries.size() == 2);
    CHECK(pair.episodes("b") == "b 0-;");
    pair.role("b", "rejoins");
    pair.poll();
    pair.now += 1000s;
    pair.poll();
    CHECK(pair.episodes("b") == "b 0-1006;");
  }
}

TEST_CASE("a former primary does not resolve the problems that it has passed on") {
  RecordingPair pair;
  pair.role("b", "standby");
  pair.begin("a", ProblemKind::bridge_down, "x");
  pair.role("b", "took_over");
  pair.role("a", "rejoins");
  CHECK(pair.nodes["a"].history.poll(Problems(), {"a", false, pair.now}).empty());
  pair.poll();
  CHECK(pair.episodes() == "x 1-;");
}

TEST_CASE("the end of a finding about the standby does not claim a repair") {
  const auto end_text = [](ProblemKind kind, const std::string& subject) {
    RecordingPair pair;
    pair.begin("a", kind, subject);
    pair.nodes["a"].problems.end(kind, subject);
    pair.poll();
    REQUIRE(pair.entries.size() == 2);
    const timeline::Entry& end = pair.entries.back();
    CHECK(decode_problems(end.data).at(0).may_persist != end.text.starts_with("Resolved: "));
    return end.text;
  };
  for (const auto kind : {ProblemKind::standby_bridge, ProblemKind::settings_differ})
    CHECK(end_text(kind, "b").starts_with("No longer reported"));
  CHECK(end_text(ProblemKind::doctor, "b (secrets)").starts_with("No longer reported"));
  CHECK(end_text(ProblemKind::doctor, "a (secrets)").starts_with("Resolved: "));
}

TEST_CASE("a flood of one kind is summed, and each evicted problem has an end") {
  RecordingPair pair;
  for (int i = 0; i < 600; ++i) pair.begin("a", ProblemKind::refused, std::to_string(i));
  for (int i = 0; i < 60; ++i) pair.poll();
  std::uint64_t begun = 0;
  for (const timeline::Entry& entry : pair.entries)
    if (entry.kind == timeline::Kind::problem) begun += entry.count;
  CHECK(begun == 600);
  CHECK(pair.entries.size() < 640);
  CHECK(pair.episodes().find('?') == std::string::npos);
  pair.begin("a", ProblemKind::disk_full, "a");
  CHECK(pair.entries.back().code == "disk_full");
}

}  // namespace tandemq
