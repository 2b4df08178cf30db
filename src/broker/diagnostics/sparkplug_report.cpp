#include "broker/diagnostics/sparkplug_report.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "broker/sparkplug/sparkplug.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::size_t kEntriesOfPage = 1'000;
constexpr std::size_t kFiltersExamined = 16;  // The limit per session. A node has about three.
constexpr std::size_t kMissingNamed = 10;

// A host behind a bridge keeps its STATE when the bridge reconnects, so the client id counts too.
const Connection* connection_of(const BrokerContext& context, const SparkplugHost& host) {
  if (const Connection* const own = ready_connection(context, host.connection)) return own;
  const Session* const session = context.state.find_session(host.client_id);
  return session == nullptr ? nullptr : context.clients.connections.of(session->id);
}

std::string_view state_of(const BrokerContext& context, const SparkplugHost& host) {
  if (connection_of(context, host) == nullptr) return host.says_online ? "vanished" : "offline";
  return host.says_online ? "online" : "connected";
}

std::string_view state_of(const BrokerContext& context, const SparkplugNode& node) {
  using Phase = SparkplugNode::Phase;
  if (node.phase == Phase::awaited) return "awaited";
  if (node.phase == Phase::offline) return node.since == Instant() ? "unknown" : "offline";
  if (ready_connection(context, node.connection) == nullptr)
    return node.phase == Phase::online ? "vanished" : "offline";
  return node.phase == Phase::online ? "online" : "connected";
}

std::string_view state_of(const SparkplugDevice& device, std::string_view node_state) {
  if (node_state != "online") return node_state == "connected" ? "offline" : node_state;
  if (device.is_old) return "old";
  return device.online ? "online" : "offline";
}

std::string online_hosts(const SparkplugView& view) {
  std::string names;
  for (const auto& [topic, host] : view.hosts)
    if (host.says_online) append_item(names, parse_sparkplug(topic).node);
  return names;
}

// Returns the STATE topic that the connection subscribes to, if no host is online there.
std::string_view awaited_state(const BrokerContext& context, const Connection& connection) {
  std::string_view awaited;
  std::size_t count = 0;
  for (const std::string& filter : context.state.session(connection.session)->filters) {
    if (++count > kFiltersExamined) break;
    if (filter.size() > SparkplugView::kTopicBytesMax || has_wildcard(filter) ||
        parse_sparkplug(filter).type != SparkplugTopic::Type::state)
      continue;
    const auto host = context.sparkplug.hosts.find(filter);
    if (host != context.sparkplug.hosts.end() && host->second.says_online) return {};
    if (!awaited.starts_with(kSparkplugPrefix)) awaited = filter;  // Some watch both versions.
  }
  return awaited;
}

// The rule of each kind says how many observations make a problem.
void record_or_resolve(BrokerContext& context, bool is_present, const ProblemObservation& observed,
                       Instant now) {
  Problems& problems = context.telemetry.notes.problems;
  if (is_present) {
    problems.record(observed, now);
  } else if (problems.is_open(observed.kind, observed.subject)) {
    problems.resolve(observed.kind, observed.subject);
  }
}

void check_host(BrokerContext& context, const std::string& topic, const SparkplugHost& host,
                Instant now) {
  const Connection* const connection = connection_of(context, host);
  const bool listens =
      connection != nullptr && subscribes_to_nodes(*context.state.session(connection->session));
  record_or_resolve(context, host.says_online && !listens,
                    {ProblemKind::sparkplug_host_absent,
                     parse_sparkplug(topic).node,
                     {},
                     connection == nullptr ? "no connection" : "no subscription to its nodes",
                     topic},
                    now);
}

void check_node(BrokerContext& context, const std::string& name, const SparkplugNode& node,
                const std::string& hosts, Instant now) {
  const Connection* const connection = ready_connection(context, node.connection);
  const bool is_born = connection != nullptr && node.phase == SparkplugNode::Phase::online;
  const bool is_unborn = connection != nullptr && node.phase == SparkplugNode::Phase::connected;
  record_or_resolve(context, is_born && node.birth_at >= node.since && node.birth_seen_by.empty(),
                    {ProblemKind::sparkplug_birth_unseen, name}, now);
  record_or_resolve(context, is_unborn && node.data_at >= node.since,
                    {ProblemKind::sparkplug_no_birth, name}, now);
  // Such a node may reconnect every few seconds, so only its birth ends the problem at once.
  const std::string_view awaited = is_unborn ? awaited_state(context, *connection) : "";
  if (is_born || !awaited.empty())
    record_or_resolve(context, !is_born, {ProblemKind::sparkplug_waiting, name, {}, awaited, hosts},
                      now);
}

}  // namespace

std::vector<SparkplugReport> list_sparkplug(const BrokerContext& context, SparkplugCursor& cursor) {
  const SparkplugView& view = context.sparkplug;
  std::vector<SparkplugReport> rows;
  if (cursor.node.empty())
    for (const auto& [topic, host] : view.hosts)
      rows.push_back({"host", std::string(parse_sparkplug(topic).node), state_of(context, host),
                      host.client_id, host.since});
  for (auto next = view.nodes.lower_bound(cursor.node); next != view.nodes.end(); ++next) {
    const auto& [name, node] = *next;
    const std::string_view state = state_of(context, node);
    if (name != cursor.node) {
      if (rows.size() >= kEntriesOfPage) return rows;
      rows.push_back({"node", name, state, node.client_id, node.since, node.birth_at, node.data_at,
                      node.birth_seen_by, node.gaps, node.rebirths, node.unreadable});
      cursor = {name, {}};
    }
    for (auto one = node.devices.upper_bound(cursor.device); one != node.devices.end(); ++one) {
      if (rows.size() >= kEntriesOfPage) return rows;
      const SparkplugDevice& device = one->second;
      rows.push_back({"device", fmt::format("{}/{}", name, one->first), state_of(device, state),
                      node.client_id, std::max(device.since, node.since), device.birth_at,
                      device.data_at});
      cursor.device = one->first;
    }
  }
  cursor.done = true;
  return rows;
}

std::string takeover_summary(const SparkplugView& view) {
  if (view.lost_count == 0) return {};
  std::string text = fmt::format("{} of {} nodes are back", view.lost_count - view.missing.size(),
                                 view.lost_count);
  if (const std::string hosts = online_hosts(view); !hosts.empty())
    text += " and known to " + hosts;
  if (!view.missing.empty()) text += "; missing: " + join(view.missing, ", ", kMissingNamed);
  return text + ".";
}

void SparkplugWatch::poll(BrokerContext& context, Instant now) {
  SparkplugView& view = context.sparkplug;
  // Without nodes, a topic such as STATE/lamp is probably not a host's.
  if (view.nodes.empty()) return;
  for (const auto& [topic, host] : view.hosts) check_host(context, topic, host, now);
  std::string hosts = online_hosts(view);
  if (hosts.empty()) hosts = "none";
  auto next = view.nodes.lower_bound(next_node_);
  for (std::size_t count = 0; next != view.nodes.end() && count < kEntriesOfPage; ++count) {
    const auto& [name, node] = *next;
    check_node(context, name, node, hosts, now);
    const bool is_gone = node.phase == SparkplugNode::Phase::offline ||
                         (node.phase != SparkplugNode::Phase::awaited &&
                          ready_connection(context, node.connection) == nullptr);
    if (view.entries < SparkplugView::kEntriesMax || !is_gone) {
      ++next;
      continue;
    }
    view.entries -= 1 + node.devices.size();
    view.by_connection.erase(node.connection);
    next = view.nodes.erase(next);
  }
  next_node_ = next == view.nodes.end() ? std::string() : next->first;
}

}  // namespace tandemq
