#include "admin/monitoring/metrics.hpp"

#include "base/text.hpp"
#include "cli/command_line.hpp"
#include "tests/tidy/source.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <prometheus/check_names.h>

namespace tandemq {
namespace {

StatusReport busy() {
  StatusReport report;
  report.uptime = 90'500ms;
  report.connections = 3;
  report.sessions = 4;
  report.subscriptions = 6;
  report.filters = 5;
  report.subscription_bytes = 600;
  report.retained_count = 7;
  report.retained_bytes = 7'000;
  report.wills = 2;
  report.messages_stored = 11;
  report.queued_count = 12;
  report.deepest_queue = 10;
  report.inflight_count = 13;
  report.publishers_blocked = 1;
  report.sinks = {{"$sink/kafka", {14, false}}, {"$sink/postgresql", {0, true}}};
  for (std::size_t i = 0; i < report.drops.size(); ++i) report.drops[i] = 100 + i;
  report.counters.messages_received = {20, 21, 22};
  report.counters.messages_repeated = 45;
  report.counters.messages_sent = {30, 31, 32};
  for (std::size_t i = 0; i < kCommitLevels; ++i) report.counters.acknowledged[i] = 40 + i;
  report.counters.bytes_received = 1ULL << 40U;
  report.counters.takeovers = 9;
  report.counters.connections_refused = 8;
  return report;
}

NodeStats node_with(std::optional<CoreStats> core) {
  return {"0.1",     "a",           "tandemq", "written",      "manual",
          5'000'000, 7'000'000'000, 4'000,     std::move(core)};
}

std::vector<std::string> lines_of(const std::string& text) {
  std::istringstream in(text);
  std::vector<std::string> lines;
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  return lines;
}

// Name with labels, and value, of every sample.
std::map<std::string, double> samples_of(const std::string& text) {
  std::map<std::string, double> samples;
  for (const std::string& line : lines_of(text)) {
    if (line.starts_with('#')) continue;
    const std::size_t blank = line.rfind(' ');
    REQUIRE(blank != std::string::npos);
    const bool first = samples.emplace(line.substr(0, blank), std::stod(line.substr(blank))).second;
    CHECK_MESSAGE(first, "twice: " << line);
  }
  return samples;
}

std::map<std::string, double> samples(const NodeStats& node) {
  return samples_of(metrics_text(node, CommitTimings()));
}

std::map<std::string, double> samples_of_status(const NodeStatus& status) {
  return samples(node_with(CoreStats{status}));
}

CoreStats leading() {
  CoreStats core;
  core.status.leads = true;
  core.status.term = 3;
  core.status.lsn = 77;
  core.role_changes = 8;
  core.failovers = 2;
  core.broker = busy();
  return core;
}

// A primary with everything that a node can have.
NodeStats complete() {
  CoreStats core = leading();
  PairStatus& pair = core.status.pair.emplace();
  pair.peer.seen_ago = 4ms;
  pair.replication.leading = ReplicationStatus::Leading{8, "with its standby", 2, 3ms};
  pair.failover.has_second_path = true;
  pair.failover.gateway_reachable = true;
  pair.witness.emplace().age = 6ms;
  pair.follower_listen = "0.0.0.0:7884";
  pair.relay.emplace();
  core.alert_channels.push_back({"mail"});
  core.net = {{true, true, true}, {}, {{"mqtts://a", 24h}}};
  NodeStats node = node_with(core);
  node.audit_lines = 7;
  node.bridges.emplace_back().status.name = "west";
  return node;
}

constexpr const char* kRules = "etc/prometheus/tandemq.rules.yml";
constexpr const char* kBoard = "etc/grafana/tandemq.json";
using Words = std::vector<std::string>;

// Returns all matches of the expression's first group in the text.
Words find_all(const std::string& text, const char* expression) {
  const std::regex regex(expression);
  Words found;
  for (std::sregex_iterator i(text.begin(), text.end(), regex), end; i != end; ++i)
    found.push_back((*i)[1]);
  return found;
}

}  // namespace

TEST_CASE("TLS and WebSocket have metrics where a listener has them") {
  CoreStats core = leading();
  CHECK_FALSE(samples(node_with(core)).contains("tandemq_tls_handshakes_total{result=\"full\"}"));
  core.net = {{true, true, false}, {1, 2, 3, 4, 5, 6, 7}, {{"mqtts://a", 24h}, {"mqtts://b", -5s}}};
  const auto seen = samples(node_with(core));
  CHECK(seen.at("tandemq_websocket_upgrades_total{result=\"accepted\"}") == 4);
  CHECK(seen.at("tandemq_websocket_upgrades_total{result=\"refused\"}") == 5);
  CHECK(seen.at("tandemq_tls_handshakes_total{result=\"full\"}") == 1);
  CHECK(seen.at("tandemq_tls_handshakes_total{result=\"resumed\"}") == 2);
  CHECK(seen.at("tandemq_tls_handshakes_total{result=\"failed\"}") == 3);
  CHECK(seen.at("tandemq_tls_certificate_expires_seconds{listener=\"mqtts://a\"}") == 86'400);
  CHECK(seen.at("tandemq_tls_certificate_expires_seconds{listener=\"mqtts://b\"}") == -5);
}

TEST_CASE("refused connections to listeners for proxies are counted by reason") {
  CoreStats core = leading();
  const std::string refused = "tandemq_proxy_refused_total{reason=";
  CHECK_FALSE(samples(node_with(core)).contains(refused + "\"header\"}"));
  core.net = {{false, false, true}, {1, 2, 3, 4, 5, 6, 7}, {}};
  const auto seen = samples(node_with(core));
  CHECK(seen.at(refused + "\"untrusted\"}") == 6);
  CHECK(seen.at(refused + "\"header\"}") == 7);
}

TEST_CASE("each value of a node that serves stands under its name and label") {
  const auto seen = samples(node_with(leading()));
  const std::map<std::string, double> expected = {
      {"tandemq_core_up", 1},
      {"tandemq_resident_memory_bytes", 5'000'000},
      {"tandemq_disk_free_bytes", 7'000'000'000},
      {"tandemq_disk_low_bytes", 4'000},
      {"tandemq_role{role=\"primary\"}", 1},
      {"tandemq_role{role=\"standby\"}", 0},
      {"tandemq_term", 3},
      {"tandemq_log_position", 77},
      {"tandemq_role_changes_total", 8},
      {"tandemq_failovers_total", 2},
      {"tandemq_uptime_seconds", 90.5},
      {"tandemq_connections", 3},
      {"tandemq_sessions", 4},
      {"tandemq_subscriptions", 6},
      {"tandemq_filters", 5},
      {"tandemq_subscription_bytes", 600},
      {"tandemq_queued_messages", 12},
      {"tandemq_deepest_queue_messages", 10},
      {"tandemq_inflight_messages", 13},
      {"tandemq_stored_messages", 11},
      {"tandemq_retained_messages", 7},
      {"tandemq_retained_bytes", 7'000},
      {"tandemq_wills", 2},
      {"tandemq_blocked_publishers", 1},
      {"tandemq_messages_received_total{qos=\"0\"}", 20},
      {"tandemq_messages_received_total{qos=\"2\"}", 22},
      {"tandemq_messages_sent_total{qos=\"1\"}", 31},
      {"tandemq_received_bytes_total", 1'099'511'627'776},
      {"tandemq_messages_acknowledged_total{level=\"memory\"}", 40},
      {"tandemq_messages_acknowledged_total{level=\"local\"}", 42},
      {"tandemq_messages_duplicate_total", 45},
      {"tandemq_messages_dropped_total{reason=\"queue_full\"}", 100},
      {"tandemq_messages_dropped_total{reason=\"disk_full\"}", 108},
      {"tandemq_session_takeovers_total", 9},
      {"tandemq_connections_refused_total", 8},
  };
  for (const auto& row : expected) {
    CAPTURE(row.first);
    REQUIRE(seen.contains(row.first));
    CHECK(seen.at(row.first) == doctest::Approx(row.second));
  }
  CHECK(
      seen.contains("tandemq_node_info{version=\"0.1\",node=\"a\",cluster=\"tandemq\","
                    "mode=\"written\",policy=\"manual\"}"));
}

TEST_CASE("every limit has its sample, and the memory its own") {
  CoreStats core = leading();
  for (std::size_t i = 0; i < kLimits; ++i) core.broker->limit_hits[i] = 50 + i;
  core.broker->pressure = Pressure::connections;
  core.broker->publishers_held = 4;
  core.broker->memory_max_bytes = 1'000;
  const auto seen = samples(node_with(core));
  for (std::size_t i = 0; i < kLimits; ++i) {
    const std::string limit(name(static_cast<Limit>(i)));
    CHECK(seen.at("tandemq_limit_hits_total{limit=\"" + limit + "\"}") ==
          static_cast<double>(50 + i));
  }
  CHECK(seen.at("tandemq_memory_pressure") == 2);
  CHECK(seen.at("tandemq_paused_publishers") == 4);
  CHECK(seen.at("tandemq_memory_max_bytes") == 1'000);
}

TEST_CASE("each sink has its samples") {
  const auto seen = samples(node_with(leading()));
  CHECK(seen.at("tandemq_sink_queued_messages{sink=\"$sink/kafka\"}") == 14);
  CHECK(seen.at("tandemq_sink_connected{sink=\"$sink/kafka\"}") == 0);
  CHECK(seen.at("tandemq_sink_connected{sink=\"$sink/postgresql\"}") == 1);
}

TEST_CASE("every reason of a drop and every level has its sample") {
  const auto seen = samples(node_with(leading()));
  const auto count = [&](const std::string& family) {
    return std::count_if(seen.begin(), seen.end(), [&](const auto& sample) {
      return sample.first.starts_with(family + "{");
    });
  };
  CHECK(count("tandemq_messages_dropped_total") == static_cast<int>(DropReason::count));
  CHECK(count("tandemq_messages_acknowledged_total") == static_cast<int>(kCommitLevels));
}

TEST_CASE("every family has a sentence, a type and a name in the style of Prometheus") {
  const std::string text = metrics_text(complete(), CommitTimings());
  std::set<std::string> families;
  std::string helped;
  for (const std::string& line : lines_of(text)) {
    CAPTURE(line);
    std::istringstream words(line);
    std::string hash, kind, name, rest;
    words >> hash >> kind >> name;
    std::getline(words, rest);
    if (!line.starts_with('#')) continue;
    if (kind == "HELP") {
      CHECK(families.insert(name).second);
      CHECK(prometheus::CheckMetricName(name));
      CHECK(name.starts_with("tandemq_"));
      CHECK(rest.ends_with('.'));
      helped = name;
    } else {
      CHECK(kind == "TYPE");
      CHECK(name == helped);
      CHECK((rest == " counter") == name.ends_with("_total"));
      for (const char* wrong : {"_ms", "_ns", "_s", "_kb"}) CHECK_FALSE(name.ends_with(wrong));
    }
  }
  CHECK(families.size() > 30);
}

TEST_CASE("a standby tells of its role, log, link and machine, and not of clients") {
  NodeStatus status;
  status.lsn = 70;
  PairStatus& pair = status.pair.emplace();
  pair.peer.connected = pair.peer.in_sync = true;
  pair.peer.seen_ago = 250ms;
  pair.replication.lag_records = 7;
  const auto seen = samples_of_status(status);
  CHECK(seen.at("tandemq_role{role=\"primary\"}") == 0);
  CHECK(seen.at("tandemq_role{role=\"standby\"}") == 1);
  CHECK(seen.at("tandemq_log_position") == 70);
  CHECK(seen.at("tandemq_peer_connected") == 1);
  CHECK(seen.at("tandemq_peer_in_sync") == 1);
  CHECK(seen.at("tandemq_replication_lag_records") == 7);
  CHECK(seen.at("tandemq_primary_silence_seconds") == doctest::Approx(0.25));
  CHECK_FALSE(seen.contains("tandemq_replication_lag_bytes"));
  CHECK_FALSE(seen.contains("tandemq_replication_lag_seconds"));
  CHECK_FALSE(seen.contains("tandemq_second_path_silence_seconds"));
  CHECK_FALSE(seen.contains("tandemq_gateway_up"));
  CHECK_FALSE(seen.contains("tandemq_connections"));
  CHECK(seen.contains("tandemq_resident_memory_bytes"));
}

TEST_CASE("a standby exports each counter that it will have as the primary") {
  NodeStats node = complete();
  node.core->status.leads = false;
  node.core->broker.reset();
  node.core->idle_bridges.swap(node.bridges);
  node.core->own_problems[static_cast<std::size_t>(ProblemKind::no_backup)] = 1;
  const auto standby = samples(node);
  CHECK(standby.at("tandemq_problems{kind=\"no_backup\"}") == 1);
  for (const auto& sample : samples(complete())) {
    CAPTURE(sample.first);
    if (sample.first.find("_total") != std::string::npos) CHECK(standby.contains(sample.first));
  }
  CHECK(standby.at("tandemq_messages_dropped_total{reason=\"queue_full\"}") == 0);
  CHECK_FALSE(standby.contains("tandemq_bridge_up{bridge=\"west\"}"));
}

TEST_CASE("a core that does not answer leaves what can be told without it") {
  const auto seen = samples(node_with(std::nullopt));
  CHECK(seen.at("tandemq_core_up") == 0);
  CHECK(seen.contains("tandemq_resident_memory_bytes"));
  CHECK_FALSE(seen.contains("tandemq_term"));
  CHECK(seen.contains("tandemq_disk_free_bytes"));
  CHECK(seen.contains("tandemq_fsync_duration_seconds_count"));
}

TEST_CASE("the buckets of a histogram rise to its count, in seconds") {
  CommitTimings timings;
  timings.fsync_ns.observe(200'000);     // 0.2 ms
  timings.fsync_ns.observe(30'000'000);  // 30 ms
  timings.fsync_ns.observe(60'000'000'000);
  timings.group_records.observe(3);
  const auto seen = samples_of(metrics_text(node_with(leading()), timings));
  const std::string bucket = "tandemq_fsync_duration_seconds_bucket{le=\"";
  CHECK(seen.at(bucket + "0.0001\"}") == 0);
  CHECK(seen.at(bucket + "0.00025\"}") == 1);
  CHECK(seen.at(bucket + "0.05\"}") == 2);
  CHECK(seen.at(bucket + "10\"}") == 2);
  CHECK(seen.at(bucket + "+Inf\"}") == 3);
  CHECK(seen.at("tandemq_fsync_duration_seconds_count") == 3);
  CHECK(seen.at("tandemq_fsync_duration_seconds_sum") == doctest::Approx(60.0302));
  CHECK(seen.at("tandemq_fsync_records_bucket{le=\"2\"}") == 0);
  CHECK(seen.at("tandemq_fsync_records_bucket{le=\"4\"}") == 1);
  CHECK(seen.at("tandemq_fsync_records_sum") == 3);
}

TEST_CASE("a name that an operator chose cannot break the text") {
  NodeStats node = node_with(std::nullopt);
  node.cluster_id = "a\"b\\c\nd";
  const auto seen = samples(node);
  CHECK(
      seen.contains("tandemq_node_info{version=\"0.1\",node=\"a\",cluster=\"a\\\"b\\\\c\\nd\","
                    "mode=\"written\",policy=\"manual\"}"));
}

TEST_CASE("the core's metrics match the status") {
  NodeStatus status;
  status.leads = true;
  status.term = 2;
  status.lsn = 9;
  const auto first = samples_of_status(status);
  CHECK(first.at("tandemq_role{role=\"primary\"}") == 1);
  CHECK(first.at("tandemq_term") == 2);
  CHECK(first.at("tandemq_log_position") == 9);
  CHECK_FALSE(first.contains("tandemq_peer_connected"));

  PairStatus& pair = status.pair.emplace();
  pair.peer.connected = pair.peer.in_sync = true;
  pair.replication.lag_records = 1;
  pair.replication.leading = {8, "with its standby", 250, 1'250ms};
  const auto second = samples_of_status(status);
  CHECK(second.at("tandemq_peer_connected") == 1);
  CHECK(second.at("tandemq_peer_in_sync") == 1);
  CHECK(second.at("tandemq_replication_lag_records") == 1);
  CHECK(second.at("tandemq_replication_lag_bytes") == 250);
  CHECK(second.at("tandemq_replication_lag_seconds") == doctest::Approx(1.25));
  CHECK_FALSE(second.contains("tandemq_primary_silence_seconds"));
}

TEST_CASE("a standby has the time since it has heard its primary") {
  NodeStatus status;
  status.pair.emplace().peer.seen_ago = 1'500ms;
  const auto seen = samples_of_status(status);
  CHECK(seen.at("tandemq_role{role=\"primary\"}") == 0);
  CHECK(seen.at("tandemq_peer_connected") == 0);
  CHECK(seen.at("tandemq_primary_silence_seconds") == doctest::Approx(1.5));
  CHECK_FALSE(seen.contains("tandemq_second_path_silence_seconds"));
  CHECK_FALSE(seen.contains("tandemq_gateway_up"));
}

TEST_CASE("the second path and the gateways have metrics where they are used") {
  NodeStatus status;
  FailoverStatus& failover = status.pair.emplace().failover;
  failover.has_second_path = true;
  failover.second_path_age = 40ms;
  failover.gateway_reachable = true;
  const auto seen = samples_of_status(status);
  CHECK(seen.at("tandemq_second_path_silence_seconds") == doctest::Approx(0.04));
  CHECK(seen.at("tandemq_gateway_up") == 1);
  failover.second_path_age.reset();
  failover.gateway_reachable = false;
  const auto later = samples_of_status(status);
  CHECK(std::isinf(later.at("tandemq_second_path_silence_seconds")));
  CHECK(later.at("tandemq_gateway_up") == 0);
}

TEST_CASE("an address that does not lead to the primary has a metric") {
  NodeStatus status;
  failover::Verdict& verdict = status.pair.emplace().failover.verdict;
  CHECK(samples_of_status(status).at("tandemq_primary_reachable") == 1);
  verdict.unreachable = "no address";
  CHECK(samples_of_status(status).at("tandemq_primary_reachable") == 0);
}

TEST_CASE("a witness has metrics where there is one, and an age once it has answered") {
  NodeStatus status;
  PairStatus& pair = status.pair.emplace();
  CHECK_FALSE(samples_of_status(status).contains("tandemq_witness_up"));
  pair.witness.emplace();
  CHECK_FALSE(samples_of_status(status).contains("tandemq_witness_age_seconds"));
  pair.witness = WitnessStatus{true, false, 250ms, "", {}};
  const auto seen = samples_of_status(status);
  CHECK(seen.at("tandemq_witness_up") == 1);
  CHECK(seen.at("tandemq_witness_writable") == 0);
  CHECK(seen.at("tandemq_witness_age_seconds") == doctest::Approx(0.25));
}

TEST_CASE("docs/reference/metrics.md names each metric with its labels, and no other") {
  std::set<std::string> exported;
  for (const auto& sample : samples(complete())) {
    std::string name = std::regex_replace(sample.first, std::regex("=\"[^\"]*\""), "");
    name = std::regex_replace(name, std::regex("_bucket\\{le\\}|_(count|sum)$"), "");
    exported.insert(name);
  }
  const Words named =
      find_all(tidy::read_file("docs/reference/metrics.md"), "\n\\| `(tandemq_[^`]*)`");
  CHECK(exported == std::set<std::string>(named.begin(), named.end()));
}

TEST_CASE("each metric and label value that an alert or the board names is exported") {
  const auto seen = samples(complete());
  const auto exports = [&](const std::string& name, const std::string& label) {
    return std::any_of(seen.begin(), seen.end(), [&](const auto& sample) {
      return sample.first.substr(0, sample.first.find('{')) == name &&
             sample.first.find(label) != std::string::npos;
    });
  };
  // The scraper adds the label `pair`.
  const std::string board = std::regex_replace(tidy::read_file(kBoard),
                                               std::regex(R"(pair=~\\"\$pair\\",?|\\(?="))"), "");
  const Words selectors =
      find_all(tidy::read_file(kRules) + board, "(tandemq_[a-z_]+(\\{[^}]*\\})?)");
  CHECK(selectors.size() > 50);
  for (const std::string& selector : selectors) {
    INFO(selector);
    const std::string name = selector.substr(0, selector.find('{'));
    CHECK(exports(name, ""));
    // As reason=~"queue_full|damaged", or with a single value.
    for (const std::string& label : find_all(selector, "([a-z]+)=~?\""))
      for (const std::string& value : find_all(selector, "[\"|]([a-z0-9_]+)(?=[\"|])"))
        CHECK(exports(name, label + "=\"" + value + "\""));
  }
}

TEST_CASE("the description of each alert ends with a command") {
  const std::string rules = tidy::read_file(kRules);
  const Words commands = find_all(rules, ":\\s+([a-z]+ [^:\n]+)\n(?:\n|$)");
  CHECK(commands.size() == find_all(rules, "(- alert:)").size());
  for (const std::string& command : commands) {
    INFO(command);
    const std::string ours = "tandemqctl ";
    if (command.starts_with(ours)) CHECK(parse_request(split_words(command.substr(ours.size()))));
  }
}

}  // namespace tandemq
