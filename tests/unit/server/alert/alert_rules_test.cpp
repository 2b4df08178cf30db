#include "server/alert/alert_rules.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "failover/rules.hpp"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Standing = AlertFacts::Standing;
using Lines = std::vector<std::string>;

// A node that is polled every second. Its `faults` are observed before each poll.
struct Watched {
  explicit Watched(Standing standing) {
    facts.node = "b";
    facts.standing = standing;
    facts.steady = facts.log_time = facts.wall = Instant{1'000'000};
  }

  // Returns a line for each message, with "EVENT KIND SUBJECT" for each of its alerts.
  Lines run(Seconds time) {
    Lines lines;
    for (Seconds passed{}; passed < time; ++passed) {
      facts.steady = facts.log_time = facts.wall = facts.wall + 1s;
      for (const auto& [kind, subject] : faults)
        problems.record({kind, subject, {}, "detail", {}, rule_of(kind).times}, facts.log_time);
      const auto message = rules.poll(config, facts, problems);
      facts.failover.clear();
      if (!message) continue;
      last = *message;
      std::string& line = lines.emplace_back();
      for (const Alert& alert : message->alerts)
        append_item(
            line, fmt::format("{} {}{}", kAlertEventNames.at(static_cast<std::size_t>(alert.event)),
                              alert.kind.empty() ? "" : alert.kind + " ", alert.subject));
    }
    return lines;
  }
  void repair(ProblemKind kind, const std::string& subject) {
    std::erase(faults, std::pair(kind, subject));
    problems.end(kind, subject);
  }
  void take_over(std::string reason) {
    facts.standing = Standing::leads;
    facts.is_whole = false;
    facts.failover = std::move(reason);
  }

  AlertConfig config;
  AlertFacts facts;
  Problems problems;
  std::vector<std::pair<ProblemKind, std::string>> faults;
  AlertRules rules;
  AlertMessage last;
};

// Returns the role history of a process that starts, and then sees these events.
std::deque<failover::RoleEvent> history_of(const std::vector<failover::Event>& events) {
  std::deque<failover::RoleEvent> history{{{}, 0, "", "started", "reconciling", ""}};
  failover::Role role = failover::Role::reconciling;
  for (const failover::Event event : events) {
    const failover::Rule& rule = failover::rule_for(role, event);
    history.push_back({{},
                       0,
                       std::string(name_of(role)),
                       std::string(name_of(event)),
                       std::string(name_of(rule.to)),
                       std::string(rule.why)});
    role = rule.to == failover::Role::demoting ? failover::Role::reconciling : rule.to;
  }
  return history;
}

}  // namespace

TEST_CASE("a failover gives one alert, and one more when the pair is whole") {
  Watched node(Standing::follows);
  node.facts.is_whole = true;
  CHECK(node.run(10s).empty());
  node.take_over("the primary does not respond");
  node.faults = {{ProblemKind::no_standby, "192.0.2.1:7400"}};
  CHECK(node.run(1s) == Lines{"failover b"});
  CHECK(node.run(20min).empty());
  node.repair(ProblemKind::no_standby, "192.0.2.1:7400");
  node.facts.is_whole = true;
  CHECK(node.run(1s) == Lines{"whole b"});
  CHECK(node.run(10min).empty());
}

TEST_CASE("a warning of a loss is sent at once, and is not resolved by the loss") {
  for (const auto& kinds : {std::pair(ProblemKind::queue_near_limit, ProblemKind::queue_full),
                            std::pair(ProblemKind::disk_filling, ProblemKind::disk_full)}) {
    Watched node(Standing::leads);
    node.take_over("it has failed");
    CHECK(node.run(1s).size() == 1);
    node.faults = {{kinds.first, "b"}};
    CHECK(node.run(1s) == Lines{fmt::format("problem {} b", rule_of(kinds.first).name)});
    node.repair(kinds.first, "b");
    node.faults = {{kinds.second, "b"}};
    CHECK(node.run(4min) == Lines{fmt::format("problem {} b", rule_of(kinds.second).name)});
  }
}

TEST_CASE("no storm of other alerts delays a warning of a loss") {
  for (const auto& kinds : {std::pair(ProblemKind::queue_near_limit, ProblemKind::disk_filling),
                            std::pair(ProblemKind::disk_filling, ProblemKind::queue_near_limit)}) {
    for (int storm = 0; storm < 8; ++storm) {
      CAPTURE(storm);
      Watched node(Standing::leads);
      node.faults = {{kinds.second, "b"}};
      for (int i = 0; i < storm; ++i) {
        node.take_over("the primary has failed");
        node.faults.emplace_back(kinds.second, std::to_string(i));
        node.run(1s);
      }
      for (std::size_t i = 0; i < AlertRules::kAlertsMax; ++i)
        node.faults.emplace_back(ProblemKind::queue_full, std::to_string(i));
      node.run(1s);
      node.faults.emplace_back(kinds.first, "b");
      const Lines sent = node.run(1s);
      REQUIRE(sent.size() == 1);
      CHECK(sent[0].ends_with(fmt::format("problem {} b", rule_of(kinds.first).name)));
    }
  }
}

TEST_CASE("a storm of warnings is combined, and delays no failover") {
  Watched node(Standing::leads);
  std::size_t messages = 0;
  for (int i = 0; i < 50; ++i) {
    node.faults.emplace_back(ProblemKind::queue_near_limit, std::to_string(i));
    messages += node.run(1s).size();
  }
  CHECK(messages == 1 + AlertRules::kUrgentBurst);
  node.take_over("the primary has failed");
  CHECK(node.run(1s).size() == 1);
}

TEST_CASE("either node reports what the other has set aside") {
  for (const Standing standing : {Standing::leads, Standing::follows}) {
    Watched node(standing);
    node.faults = {{ProblemKind::set_aside, "a"}};
    CHECK(node.run(20s) == Lines{"problem set_aside a"});
    node.repair(ProblemKind::set_aside, "a");
    CHECK(node.run(2min) == Lines{"resolved set_aside a"});
    node.faults = {{ProblemKind::deleted_user, "a"}};
    CHECK(node.run(20s) == Lines{"problem deleted_user a"});
  }
}

TEST_CASE("a total outage is announced at the first poll") {
  const AlertFacts facts{.node = "a", .standing = Standing::leads, .outage = "No service."};
  const auto message = AlertRules().poll({}, facts, Problems());
  REQUIRE(message);
  CHECK(message->alerts.front().event == Alert::Event::outage);
}

TEST_CASE("only an unplanned change of the primary is a failover") {
  using E = failover::Event;
  const auto died =
      history_of({E::following, E::in_sync, E::primary_gone, E::confirmed, E::serving});
  CHECK(failover_reason(died, "").starts_with("the primary does not respond"));
  CHECK(failover_reason(history_of({E::following, E::link_lost, E::promote, E::serving}), "") ==
        "an operator promoted this node");
  const auto offered = history_of({E::following, E::in_sync, E::handed_over, E::serving});
  CHECK(failover_reason(offered, "").empty());
  CHECK(failover_reason(offered, "disk failed").ends_with("(disk failed)"));

  CHECK(failover_reason(history_of({E::promote, E::serving}), "").empty());
  CHECK(failover_reason(history_of({E::following, E::in_sync, E::handed_over, E::serving, E::failed,
                                    E::was_primary, E::serving}),
                        "")
            .empty());
  auto restarted = history_of({E::following, E::in_sync});
  for (const failover::RoleEvent& event : history_of({E::both_wait, E::serving}))
    restarted.push_back(event);
  CHECK(failover_reason(restarted, "").empty());
}

TEST_CASE("a rolling upgrade sends no alert, but a standby that stays away does") {
  Watched node(Standing::follows);
  CHECK(node.run(10s).empty());
  node.take_over("");
  node.faults = {{ProblemKind::no_standby, "peer"}};
  CHECK(node.run(4min).empty());
  node.repair(ProblemKind::no_standby, "peer");
  node.facts.is_whole = true;
  CHECK(node.run(2min).empty());

  node.facts.is_whole = false;
  node.faults = {{ProblemKind::no_standby, "peer"}};
  CHECK(node.run(6min) == Lines{"problem no_standby peer"});
  node.repair(ProblemKind::no_standby, "peer");
  node.facts.is_whole = true;
  CHECK(node.run(2min) == Lines{"resolved no_standby peer"});
}

TEST_CASE("a new primary reports the end of an inherited problem, but not its start") {
  Watched node(Standing::follows);
  node.faults = {{ProblemKind::bridge_down, "old"}};
  CHECK(node.run(6min).empty());
  node.faults.emplace_back(ProblemKind::bridge_down, "young");
  CHECK(node.run(1min).empty());
  node.take_over("");
  CHECK(node.run(6min) == Lines{"problem bridge_down young"});
  node.repair(ProblemKind::bridge_down, "old");
  CHECK(node.run(2min) == Lines{"resolved bridge_down old"});
}

TEST_CASE("a problem that comes back within the quiet time is one alert") {
  Watched node(Standing::leads);
  node.faults = {{ProblemKind::disk_full, "b"}};
  CHECK(node.run(20s) == Lines{"problem disk_full b"});
  for (int i = 0; i < 5; ++i) {
    node.repair(ProblemKind::disk_full, "b");
    CHECK(node.run(30s).empty());
    node.faults = {{ProblemKind::disk_full, "b"}};
    CHECK(node.run(30s).empty());
  }
}

TEST_CASE("a primary that steps down sends the alerts that it has held back") {
  Watched node(Standing::leads);
  node.faults = {{ProblemKind::bridge_down, "ended"}, {ProblemKind::bridge_down, "open"}};
  CHECK(node.run(6min).size() == 1);
  node.repair(ProblemKind::bridge_down, "ended");
  CHECK(node.run(5s).empty());
  node.facts.standing = Standing::aside;
  CHECK(node.run(1s) == Lines{"resolved bridge_down ended"});
  node.repair(ProblemKind::bridge_down, "open");  // Its next Node starts without problems.
  CHECK(node.run(5min).empty());
}

TEST_CASE("each node reports the problems of its own machine, in either role") {
  Watched node(Standing::follows);
  node.faults = {{ProblemKind::no_backup, "a"}, {ProblemKind::no_backup, "b"}};
  CHECK(node.run(6min) == Lines{"problem no_backup b"});
  node.take_over("");
  node.repair(ProblemKind::no_backup, "a");
  CHECK(node.run(6min).empty());
}

TEST_CASE("a standby reports that it has lost its primary, unless a new one comes soon") {
  Watched node(Standing::lost);
  CHECK(node.run(10s).empty());
  node.facts.standing = Standing::follows;
  CHECK(node.run(10s).empty());
  node.facts.standing = Standing::lost;
  node.facts.advice = "Run promote.";
  node.faults = {{ProblemKind::no_primary, "b"}, {ProblemKind::bridge_down, "west"}};
  CHECK(node.run(10min) == Lines{"problem no_primary b"});
  CHECK(node.last.alerts.at(0).remedy == "Run promote.");
  node.take_over("an operator promoted this node");
  CHECK(node.run(1s) == Lines{"failover b, resolved no_primary b, problem bridge_down west"});
}

TEST_CASE("one flapping device is no alert, but alert.min_clients of them are") {
  Watched node(Standing::leads);
  for (const char* client : {"p1", "p2", "p3", "p4"})
    node.faults.emplace_back(ProblemKind::reconnects, client);
  CHECK(node.run(10min).empty());
  node.faults.emplace_back(ProblemKind::reconnects, "p5");
  CHECK(node.run(6min) == Lines{"problem reconnects 5 clients"});
  CHECK(node.last.alerts.at(0).finding.starts_with("p1, p2, p3, p4, p5. For example, p1: "));
  node.repair(ProblemKind::reconnects, "p5");
  node.repair(ProblemKind::reconnects, "p4");
  CHECK(node.run(5min).empty());
  node.repair(ProblemKind::reconnects, "p3");
  CHECK(node.run(2min) == Lines{"resolved reconnects 5 clients"});

  node.config.min_clients = 0;
  CHECK(node.run(10min).empty());
}

TEST_CASE("one identity provider that fails is an alert") {
  Watched node(Standing::leads);
  node.faults.emplace_back(ProblemKind::token_keys, "provider");
  CHECK(node.run(10min) == Lines{"problem token_keys provider"});
}

TEST_CASE("a storm gives one bounded message a minute, and does not delay a failover") {
  Watched node(Standing::leads);
  node.config.delay = 0s;
  std::size_t messages = 0;
  for (int second = 0; second < 150; ++second) {
    node.faults = {{ProblemKind::queue_full, fmt::format("c{}", second)},
                   {ProblemKind::queue_full, fmt::format("d{}", second)}};
    messages += node.run(1s).size();
  }
  CHECK(messages == 3);
  CHECK(node.last.alerts.size() == AlertRules::kAlertsMax);
  CHECK(node.last.omitted > 0);
  node.take_over("it has failed");
  CHECK(node.run(1s).size() == 1);
  CHECK(std::ranges::count(node.last.alerts, Alert::Event::failover, &Alert::event) == 1);
}

TEST_CASE("repeated failovers are grouped too, and none is lost") {
  Watched node(Standing::follows);
  Lines lines;
  for (int i = 0; i < 10; ++i) {
    node.take_over("it has failed");
    for (const std::string& line : node.run(1s)) lines.push_back(line);
  }
  CHECK(lines.size() == AlertRules::kUrgentBurst);
  CHECK(node.run(1min).size() == 1);
  CHECK(node.last.alerts.size() == 10 - lines.size());
}

TEST_CASE("a warning of an expiry is not resolved by the expiry") {
  for (const auto& kinds :
       {std::pair(ProblemKind::certificate_expiring, ProblemKind::certificate_expired),
        std::pair(ProblemKind::tls_file_expiring, ProblemKind::tls_file_expired)}) {
    Watched node(Standing::leads);
    node.faults = {{kinds.first, "x"}};
    CHECK(node.run(6min).size() == 1);
    node.repair(kinds.first, "x");
    node.faults = {{kinds.second, "x"}};
    CHECK(node.run(4min) == Lines{fmt::format("problem {} x", rule_of(kinds.second).name)});
  }
}

TEST_CASE("after a handover for a fault, the pair is whole only if it stays so") {
  Watched node(Standing::follows);
  node.facts.is_whole = true;
  CHECK(node.run(10s).empty());
  node.take_over("the primary has handed over");
  node.facts.follows_fault = node.facts.is_whole = true;
  CHECK(node.run(4s) == Lines{"failover b"});
  node.facts.is_whole = false;
  CHECK(node.run(1min).empty());
  node.facts.is_whole = true;
  CHECK(node.run(5s) == Lines{"whole b"});
}

}  // namespace tandemq
