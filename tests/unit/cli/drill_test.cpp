#include "cli/drill.hpp"

#include "config/config.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

Json status(const char* role, bool in_sync) {
  return {{"node", "a"},
          {"role", role},
          {"term", 3},
          {"lsn", 100},
          {"persistent_sessions", 7},
          {"peer",
           {{"node", "b"},
            {"connected", true},
            {"in_sync", in_sync},
            {"lsn", 99},
            {"role", std::string(role) == "primary" ? "standby" : "primary"}}},
          {"replication", {{"committed", 98}}}};
}

DrillSnapshot look_at(const char* role, std::uint64_t term, std::uint64_t lsn) {
  DrillSnapshot snapshot = drill_snapshot_of(status(role, true));
  snapshot.term = term;
  snapshot.lsn = snapshot.peer_lsn = snapshot.committed = lsn;
  return snapshot;
}

// There and back without a loss.
Drill whole() {
  Drill drill;
  drill.before = look_at("primary", 3, 100);
  drill.switchover = {"b", 4, 105, 20ms, 80ms, 40, 30, 2'000ms, {30U, 30U}};
  drill.between = look_at("standby", 4, 120);
  drill.switchback = {"a", 5, 121, 25ms, 120ms, 44, 32, 2'100ms, {30U, 30U}};
  drill.after = look_at("primary", 5, 130);
  for (DrillSnapshot* snapshot : {&drill.before, &drill.after})
    snapshot->digest = snapshot->peer_digest = "0f";
  return drill;
}

std::string trouble_of(const Drill& drill) {
  const DrillVerdict verdict = evaluate_drill(drill);
  return verdict.problems.size() == 1 ? verdict.problems.front() : std::string();
}

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

std::string refusal(const Json& seen) {
  const auto may = check_drill_possible(seen);
  return may ? std::string() : may.error().text;
}

Config config_with(const char* listener, std::uint16_t port) {
  Config config;
  config.listeners = {{"", "mqtt", listener, port, {}}};
  config.replication.peer = "198.51.100.2:7400";
  return config;
}

}  // namespace

TEST_CASE("a drill begins on the primary of a pair in sync and nowhere else") {
  CHECK(refusal(status("primary", true)).empty());
  CHECK(has(refusal(status("standby", true)), "is a standby"));
  CHECK(has(refusal(status("primary", false)), "not in sync"));
  Json away = status("primary", false);
  away["peer"]["connected"] = false;
  CHECK(has(refusal(away), "No standby is connected"));
  CHECK(has(refusal(Json{{"role", "primary"}}), "no peer"));
}

TEST_CASE("a look has what the status says, and what the leader has acknowledged") {
  const DrillSnapshot is_primary = drill_snapshot_of(status("primary", true));
  CHECK(is_primary.is_primary);
  CHECK(is_primary.peer == "b");
  CHECK(is_primary.persistent_sessions == 7);
  CHECK(is_primary.committed == 98);
  Json following = status("standby", true);
  following["peer"]["lsn"] = 140;
  CHECK(drill_snapshot_of(following).committed == 140);
}

TEST_CASE("the gap is the longest time between two answers, from the beginning to the end") {
  CHECK(longest_gap({}, 0ms, 0ms) == 0ms);
  CHECK(longest_gap({}, 100ms, 700ms) == 600ms);
  CHECK(longest_gap({10ms, 20ms, 110ms, 120ms}, 0ms, 125ms) == 90ms);
  CHECK(longest_gap({120ms, 20ms, 110ms, 10ms}, 0ms, 125ms) == 90ms);
  CHECK(longest_gap({300ms, 310ms}, 0ms, 320ms) == 300ms);
  CHECK(longest_gap({300ms, 310ms}, 290ms, 315ms) == 10ms);
  CHECK(longest_gap({10ms, 20ms}, 0ms, 500ms) == 480ms);
}

TEST_CASE("there and back without a loss is as before, with the longer gap as RTO") {
  const DrillVerdict verdict = evaluate_drill(whole());
  CHECK(verdict.problems.empty());
  CHECK(verdict.rpo_records == 0);
  CHECK(verdict.rto == 120ms);
}

TEST_CASE("a new primary that begins behind what was acknowledged has lost something") {
  Drill drill = whole();
  drill.switchover.lsn = 101;
  CHECK(evaluate_drill(drill).problems.empty());
  drill.switchover.lsn = 99;
  CHECK(evaluate_drill(drill).rpo_records == 2);
  CHECK(trouble_of(drill) == "2 records of a were missing when b became primary.");
}

TEST_CASE("records that were cut off are lost") {
  Drill drill = whole();
  drill.truncated_records = 5;
  CHECK(evaluate_drill(drill).rpo_records == 5);
  CHECK(has(trouble_of(drill), "diverged list"));
}

TEST_CASE("whatever is not as before is told") {
  Drill drill = whole();
  drill.after.peer_digest = "10";
  CHECK(trouble_of(drill) == "The digests of the two nodes differed after the drill.");
  drill = whole();
  drill.before.digest = drill.before.peer_digest = "";
  CHECK(trouble_of(drill) == "The digests of the two nodes differed before the drill.");
  drill = whole();
  drill.after.is_primary = false;
  CHECK(trouble_of(drill) == "The node a is not the primary again.");
  drill = whole();
  drill.after.in_sync = false;
  CHECK(trouble_of(drill) == "The pair is not in sync again.");
  drill = whole();
  drill.between.persistent_sessions = 5;
  CHECK(has(trouble_of(drill), "2 persistent sessions of 7 were missing after the switchover"));
  drill = whole();
  drill.after.persistent_sessions = 6;
  CHECK(has(trouble_of(drill), "1 persistent sessions of 7 were missing at the end"));
  drill = whole();
  drill.switchback.term = 4;
  CHECK(has(trouble_of(drill), "not newer than 4"));
  drill = whole();
  drill.switchover.gap.reset();
  CHECK(has(trouble_of(drill), "No client was served when b became primary"));
  CHECK_FALSE(evaluate_drill(drill).rto.has_value());
}

TEST_CASE("more sessions, and a log that has grown, are no trouble") {
  Drill drill = whole();
  drill.after.persistent_sessions = 9;
  drill.after.lsn = 5'000;
  CHECK(evaluate_drill(drill).problems.empty());
}

TEST_CASE("after a failure it is said who leads and what to do") {
  CHECK(has(drill_failure_advice("a", status("primary", true)), "a is the primary now, as before"));
  const std::string other = drill_failure_advice("a", status("standby", true));
  CHECK(has(other, "b is the primary now and serves the clients; a is in sync."));
  CHECK(has(other, "tandemqctl switchover"));
  CHECK(has(drill_failure_advice("a", std::nullopt), "does not respond"));
  Json nobody = status("standby", false);
  nobody["peer"]["role"] = "standby";
  CHECK(has(drill_failure_advice("a", nobody), "tandemqctl promote"));
}

TEST_CASE("clients connect where they are said to, to the virtual address, or to both nodes") {
  const auto named = drill_targets(config_with("0.0.0.0", 1883), "192.0.2.1:1,[::1]:2");
  REQUIRE(named.has_value());
  REQUIRE(named->size() == 2);
  CHECK(named->at(1).host == "::1");
  CHECK(named->at(1).port == 2);
  CHECK_FALSE(drill_targets(config_with("0.0.0.0", 1883), "192.0.2.1").has_value());

  Config config = config_with("0.0.0.0", 1884);
  const auto both = drill_targets(config, "");
  REQUIRE(both.has_value());
  REQUIRE(both->size() == 2);
  CHECK(both->at(0).host == "127.0.0.1");
  CHECK(both->at(1).host == "198.51.100.2");
  CHECK(both->at(1).port == 1884);

  config.failover.vip_address = "192.0.2.10/24";
  const auto virtual_one = drill_targets(config, "");
  REQUIRE(virtual_one.has_value());
  REQUIRE(virtual_one->size() == 1);
  CHECK(virtual_one->front().host == "192.0.2.10");
  CHECK(virtual_one->front().port == 1884);

  config.failover.vip_command = "/bin/move";
  CHECK(drill_targets(config, "").value().size() == 2);

  config.failover.vip_kubernetes_service = "mq";
  CHECK(drill_targets(config, "").value().front().host == "mq");
}

TEST_CASE("a plain listener for other machines is asked first, and any free port cannot be") {
  Config config = config_with("0.0.0.0", 8883);
  config.listeners.front().scheme = "mqtts";
  CHECK_FALSE(drill_targets(config, "")->front().speaks_mqtt);
  config.listeners.push_back({"", "mqtt", "0.0.0.0", 1883, {}});
  CHECK(drill_targets(config, "")->front().port == 1883);
  CHECK(drill_targets(config, "")->front().speaks_mqtt);
  CHECK_FALSE(drill_targets(config_with("0.0.0.0", 0), "").has_value());
  config.listeners.insert(config.listeners.begin(), {"", "mqtt", "127.0.0.1", 1999, {}});
  CHECK(drill_targets(config, "")->front().port == 1883);
  config.listeners.clear();
  CHECK_FALSE(drill_targets(config, "").has_value());
}

TEST_CASE("the rows name their step, and have the results as numbers") {
  const Drill drill = whole();
  const std::vector<Json> moved = rows_of("switchover", drill.before, drill.switchover);
  CHECK(std::all_of(moved.begin(), moved.end(), [](const Json& row) {
    return row["step"] == "switchover" && row.contains("item") && row.contains("value");
  }));
  CHECK(std::count(moved.begin(), moved.end(),
                   drill_row("switchover", "time without service, ms", 80)) == 1);
  CHECK(rows_of("switched", drill.between).size() + 2 == rows_of("after", drill.after).size());
  const std::vector<Json> result = rows_of(evaluate_drill(drill));
  REQUIRE(result.size() == 3);
  CHECK(result[0] == drill_row("result", "RPO, records", 0));
  CHECK(result[1] == drill_row("result", "RTO, ms", 120));
  CHECK(result[2] == drill_row("result", "as before", true));
}

TEST_CASE("a drill passes only if the new primary reports that all clients are back") {
  const Json began{{"term", 4}, {"clients_before", 30}};
  const auto with = [](const std::vector<Json>& events) {
    Drill drill = whole();
    drill.switchover.clients = drill_clients_of(events, 4);
    return trouble_of(drill);
  };
  const auto back = [](int term, int count) {
    return Json{{"term", term}, {"clients_before", 30}, {"clients_back", count}};
  };
  CHECK(with({began, back(4, 30)}).empty());
  CHECK(has(with({began, back(4, 29)}), "Not all clients returned"));
  CHECK(has(with({back(3, 30), began}), "Not all clients returned"));
  CHECK(has(with({back(2, 30), back(3, 30)}), "has not reported"));
}

TEST_CASE("a drill leaves the clients unchecked only if the peer sends no report and no roster") {
  const std::vector<Json> unknown(1, Json{{"term", 4}, {"downtime_ms", 80}});
  const std::vector<DrillClients> reports = {
      drill_clients_of(unknown, 5), drill_clients_of(unknown, 4), whole().switchover.clients};
  for (std::size_t there = 0; there < reports.size(); ++there) {
    for (std::size_t back = 0; back < reports.size(); ++back) {
      Drill drill = whole();
      drill.switchover.clients = reports[there];
      drill.switchback.clients = reports[back];
      const DrillVerdict verdict = evaluate_drill(drill);
      const bool is_earlier = there == 0 && back == 1;
      CHECK(verdict.problems.empty() == (is_earlier || (there == 2 && back == 2)));
      CHECK((text_of(rows_of(verdict).back(), "item") == "not checked") == is_earlier);
    }
  }
}
