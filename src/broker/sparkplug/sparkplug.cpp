#include "broker/sparkplug/sparkplug.hpp"

#include "base/excerpt.hpp"
#include "broker/clients/will.hpp"
#include "broker/messages/retain.hpp"
#include "broker/messages/route.hpp"
#include "broker/sparkplug/sparkplug_payload.hpp"
#include "broker/sparkplug/sparkplug_takeover.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

using NodePhase = SparkplugNode::Phase;
using MessageType = SparkplugTopic::Type;

void record_node_problem(Step& step, ProblemKind kind, const SparkplugTopic& topic,
                         std::string_view detail, std::string_view other = {}) {
  step.record_problem({kind, node_name(topic), {}, detail, other});
}

void set_phase(SparkplugNode& node, NodePhase phase, Instant now) {
  if (std::exchange(node.phase, phase) != phase) node.since = now;
}

void attach(SparkplugView& view, SparkplugNode& node, const Connection& connection) {
  if (node.connection != connection.id) view.by_connection.erase(node.connection);
  view.by_connection[connection.id] = &node;
  node.connection = connection.id;
  node.client_id = excerpt(connection.client_id, SparkplugView::kTopicBytesMax);
}

SparkplugDevice* device_entry(SparkplugView& view, SparkplugNode& node, std::string_view name) {
  if (const auto found = node.devices.find(name); found != node.devices.end())
    return &found->second;
  view.is_full |= view.entries >= SparkplugView::kEntriesMax;
  if (view.entries >= SparkplugView::kEntriesMax) return nullptr;
  ++view.entries;
  return &node.devices[std::string(name)];
}

void keep_certificate(Step& step, const Connection* publisher, const Message& birth) {
  const MqttConfig& mqtt = step.context.policy.config.mqtt;
  if (!mqtt.sparkplug_certificates || !mqtt.retain_available || birth.payload.empty() ||
      kCertificatePrefix.size() + birth.topic.size() > UINT16_MAX)
    return;
  Publication publication{std::make_shared<Message>()};
  Message& certificate = *publication.message;
  certificate.retain = true;
  certificate.published_at = step.now;
  certificate.topic = std::string(kCertificatePrefix) + birth.topic;
  certificate.payload = birth.payload;
  const std::string_view client_id =
      publisher != nullptr ? publisher->client_id : std::string_view();
  certificate.publisher = client_id;
  if (const auto limit =
          exceeded_retained_limit(step.context, certificate.topic, certificate.size())) {
    step.context.telemetry.limit_hits.add(*limit, client_id);
    step.note_drop(DropReason::refused, 1, client_id, certificate.topic);
  } else if (route(step, publication) == Routed::disk_full) {
    step.note_drop(DropReason::disk_full, 1, client_id, certificate.topic);
  }
}

// Returns a host that is among the targets of route(). In a plant without hosts any target counts.
// A birth that a bridge has brought counts as received by the hosts behind that bridge.
std::string birth_receiver(BrokerContext& context, const Connection* publisher) {
  const auto& hosts = context.sparkplug.hosts;
  const auto host_at = [&hosts](const Connection* connection) {
    for (const auto& [topic, host] : hosts)
      if (connection != nullptr && host.connection == connection->id)
        return std::string(parse_sparkplug(topic).node);
    return std::string();
  };
  for (const Target& target : context.routing.targets.list()) {
    if (hosts.empty()) return excerpt(target.session->client_id, SparkplugView::kTopicBytesMax);
    if (std::string host = host_at(target.connection); !host.empty()) return host;
  }
  if (publisher == nullptr || !publisher->bridge) return {};
  return hosts.empty() ? excerpt(publisher->client_id, SparkplugView::kTopicBytesMax)
                       : host_at(publisher);
}

// Returns the fault in the will of a node that has just published its birth, or an empty text.
std::string will_fault(const Step& step, const Connection& connection, const SparkplugTopic& topic,
                       const SparkplugNode& node) {
  if (connection.bridge) return {};
  const auto stored = step.state.wills().find(connection.client_id);
  if (stored == step.state.wills().end() ||
      stored->second.will.message->topic != topic.node_topic("NDEATH"))
    return "has no will on its NDEATH topic";
  const Message& will = *stored->second.will.message;
  if (will.retain) return "has a retained NDEATH";
  // A compressed birth has no readable bdSeq.
  const bool differs = node.bd_seq && read_bd_seq(will.payload) != node.bd_seq;
  return differs ? "has another bdSeq in its will than in its birth" : "";
}

void check_seq(Step& step, const Connection& publisher, SparkplugNode& node,
               const Message& message) {
  if (node.next_seq && ends_with_seq(message.payload, *node.next_seq)) {
    ++*node.next_seq;
    return;
  }
  const std::optional<std::uint8_t> seq = read_seq(message.payload);
  if (!seq) ++node.unreadable;
  // The messages between the two may have taken a route.
  const bool is_busy =
      publisher.plain_count >= FastRoutes::kBusyMessages && publisher.plain_count != UINT8_MAX;
  if (seq && node.next_seq && seq != node.next_seq && !is_busy) {
    ++node.gaps;
    record_node_problem(step, ProblemKind::sparkplug_gap, parse_sparkplug(message.topic),
                        std::to_string(*seq), std::to_string(*node.next_seq));
  }
  node.next_seq.reset();
  if (seq) node.next_seq = static_cast<std::uint8_t>(*seq + 1);
}

void note_node_birth(Step& step, const Connection* publisher, const SparkplugTopic& topic,
                     SparkplugNode& node, const Message& birth) {
  node.phase = NodePhase::online;
  node.since = node.birth_at = step.now;
  node.birth_seen_by = birth_receiver(step.context, publisher);
  if (!node.birth_seen_by.empty()) step.context.sparkplug.missing.erase(node_name(topic));
  node.bd_seq = read_bd_seq(birth.payload);
  node.next_seq.reset();
  for (auto& device : node.devices) device.second.is_old = true;
  record_node_problem(step, ProblemKind::sparkplug_rebirths, topic, {});
  if (publisher == nullptr) return;
  attach(step.context.sparkplug, node, *publisher);
  check_seq(step, *publisher, node, birth);
  const std::string fault =
      birth.retain ? "has a retained birth" : will_fault(step, *publisher, topic, node);
  Problems& problems = step.context.telemetry.notes.problems;
  problems.resolve(ProblemKind::sparkplug_birth_refused, node_name(topic));
  problems.resolve(ProblemKind::sparkplug_will, node_name(topic));
  if (!fault.empty()) record_node_problem(step, ProblemKind::sparkplug_will, topic, fault);
}

// As in a host, the death of an earlier connection does not count.
void note_node_death(Step& step, SparkplugNode& node, const Message& death) {
  const std::optional<std::uint64_t> bd_seq = read_bd_seq(death.payload);
  const Connection* const connection = ready_connection(step.context, node.connection);
  if (connection != nullptr &&
      (node.phase != NodePhase::online || (bd_seq && node.bd_seq && bd_seq != node.bd_seq)))
    return;
  const bool is_connected = connection != nullptr && !connection->bridge;
  set_phase(node, is_connected ? NodePhase::connected : NodePhase::offline, step.now);
}

// Handles NDATA and the messages of devices.
void note_node_data(Step& step, const Connection& publisher, const SparkplugTopic& topic,
                    SparkplugNode& node, const Message& message) {
  SparkplugView& view = step.context.sparkplug;
  if (node.connection != publisher.id) {
    if (ready_connection(step.context, node.connection) != nullptr) return;
    // A bridge may reconnect while its nodes stay online.
    set_phase(node, publisher.bridge ? NodePhase::online : NodePhase::connected, step.now);
    node.next_seq.reset();
    attach(view, node, publisher);
  }
  node.data_at = step.now;
  check_seq(step, publisher, node, message);
  if (topic.device.empty()) return;
  SparkplugDevice* const device = device_entry(view, node, topic.device);
  if (device == nullptr) return;
  if (topic.type == MessageType::dbirth) *device = {true, false, step.now, step.now, {}};
  if (topic.type == MessageType::ddata) device->data_at = step.now;
  if (topic.type == MessageType::ddeath && std::exchange(device->online, false))
    device->since = step.now;
}

void note_host_state(Step& step, const Connection* publisher, const Message& message) {
  const std::optional<bool> online = read_host_state(message.payload);
  SparkplugHost* const host = online ? host_entry(step.context, message.topic) : nullptr;
  if (host == nullptr) return;
  if (std::exchange(host->says_online, *online) != *online) host->since = message.published_at;
  if (host->client_id.empty())
    host->client_id = excerpt(message.client_id(), SparkplugView::kTopicBytesMax);
  // A bridge may bring back an old STATE of a host that was connected here.
  if (publisher == nullptr || !*online ||
      (publisher->bridge && step.state.sparkplug_notes().contains(message.topic)))
    return;
  if (ready_connection(step.context, host->connection) == nullptr) {
    host->connection = publisher->id;
    host->has_will = false;
    host->client_id = excerpt(publisher->client_id, SparkplugView::kTopicBytesMax);
  }
  if (host->connection == publisher->id) host->catch_up.has_said_online = true;
}

void note_node_message(Step& step, const Connection* publisher, const SparkplugTopic& topic,
                       const Message& message) {
  if (topic.type == MessageType::dcmd) return;
  if (topic.type == MessageType::ncmd) {
    const auto node = step.context.sparkplug.nodes.find(node_name(topic));
    if (node == step.context.sparkplug.nodes.end() ||
        message.payload.find(kRebirthMetric) == std::string::npos)
      return;
    ++node->second.rebirths;
    return record_node_problem(step, ProblemKind::sparkplug_rebirths, topic, {});
  }
  SparkplugNode* const node = node_entry(step.context.sparkplug, topic);
  if (node == nullptr) return;
  if (topic.type == MessageType::ndeath) return note_node_death(step, *node, message);
  const Connection* const other = ready_connection(step.context, node->connection);
  if (publisher != nullptr && other != nullptr && other != publisher)
    record_node_problem(step, ProblemKind::sparkplug_duplicate, topic, publisher->client_id,
                        other->client_id);
  if (topic.type == MessageType::nbirth)
    return note_node_birth(step, publisher, topic, *node, message);
  if (publisher != nullptr) note_node_data(step, *publisher, topic, *node, message);
}

// Not inlined, so that NDATA does not pay for its stack frame.
[[gnu::noinline]] void note_any_message(Step& step, const Connection* publisher,
                                        const Message& message) {
  const SparkplugTopic topic = parse_sparkplug(message.topic);
  if (topic.type == MessageType::none) return;
  if (message.topic.size() <= SparkplugView::kTopicBytesMax) {
    if (topic.type == MessageType::state) return note_host_state(step, publisher, message);
    note_node_message(step, publisher, topic, message);
    if (topic.type == MessageType::nbirth)
      note_birth_for_hosts(step, topic, !birth_receiver(step.context, publisher).empty());
    if (topic.type == MessageType::ndeath) note_death_for_hosts(step, message);
  }
  if (topic.type == MessageType::nbirth) drop_waiting_deaths(step, topic.node_topic("NDEATH"));
  if (topic.is_birth()) keep_certificate(step, publisher, message);
}

SparkplugNode* known_node(SparkplugView& view, const SparkplugTopic& topic) {
  if (!topic.is_from_node()) return nullptr;
  const auto found = view.nodes.find(node_name(topic));
  return found == view.nodes.end() ? nullptr : &found->second;
}

}  // namespace

std::string node_name(const SparkplugTopic& topic) {
  return std::string(topic.group).append("/").append(topic.node);
}

SparkplugNode* node_entry(SparkplugView& view, const SparkplugTopic& topic) {
  std::string name = node_name(topic);
  if (const auto found = view.nodes.find(name); found != view.nodes.end()) return &found->second;
  view.is_full |= view.entries >= SparkplugView::kEntriesMax;
  if (view.entries >= SparkplugView::kEntriesMax) return nullptr;
  ++view.entries;
  SparkplugNode& node = view.nodes[std::move(name)];
  node.data_topic = topic.node_topic("NDATA");
  return &node;
}

SparkplugHost* host_entry(BrokerContext& context, std::string_view state_topic) {
  auto& hosts = context.sparkplug.hosts;
  if (const auto found = hosts.find(state_topic); found != hosts.end()) return &found->second;
  // Other devices use STATE/NAME too, and must leave room for the hosts of Sparkplug 3.0.
  const std::size_t most =
      SparkplugView::kHostsMax / (state_topic.starts_with(kOldStatePrefix) ? 2 : 1);
  if (hosts.size() >= most)
    std::erase_if(hosts, [&context](const auto& host) {
      return ready_connection(context, host.second.connection) == nullptr &&
             !context.state.sparkplug_notes().contains(host.first);
    });
  return hosts.size() < most ? &hosts[std::string(state_topic)] : nullptr;
}

// Devices that know nothing of Sparkplug use topics such as STATE/lamp, too.
SparkplugTopic parse_sparkplug_will(std::string_view topic, std::string_view payload) {
  if (topic.size() > SparkplugView::kTopicBytesMax ||
      (topic.starts_with(kOldStatePrefix) && payload != "OFFLINE"))
    return {};
  const SparkplugTopic parsed = parse_sparkplug(topic);
  return parsed.type == MessageType::state || parsed.type == MessageType::ndeath ? parsed
                                                                                 : SparkplugTopic();
}

const Connection* ready_connection(const BrokerContext& context, ConnectionId id) {
  const Connection* const connection =
      id == ConnectionId::none ? nullptr : context.clients.connections.find(id);
  return connection != nullptr && connection->phase == ConnectionPhase::ready ? connection
                                                                              : nullptr;
}

bool subscribes_to_nodes(const Session& host) {
  return host.filters.size() > SparkplugView::kHostsMax ||
         std::ranges::any_of(host.filters, [](const std::string& filter) {
           return filter.size() > SparkplugView::kTopicBytesMax ||
                  parse_sparkplug(filter).type != MessageType::state;
         });
}

void note_sparkplug_will(Step& step, const Connection& connection, const mqtt::Will& will) {
  const SparkplugTopic topic = parse_sparkplug_will(will.topic, will.payload);
  if (topic.type == MessageType::none ||
      !step.context.policy.access->may_publish(connection.identity(), will.topic))
    return;
  if (topic.type == MessageType::ndeath) {
    drop_waiting_deaths(step, will.topic);
    SparkplugNode* const node = node_entry(step.context.sparkplug, topic);
    if (node == nullptr || ready_connection(step.context, node->connection) != nullptr) return;
    node->phase = NodePhase::connected;
    node->since = step.now;
    node->next_seq.reset();
    return attach(step.context.sparkplug, *node, connection);
  }
  SparkplugHost* const host = host_entry(step.context, will.topic);
  if (host == nullptr) return;
  host->connection = connection.id;
  host->has_will = true;
  host->client_id = excerpt(connection.client_id, SparkplugView::kTopicBytesMax);
  host->catch_up = {0, step.now, false, false, {}};
  host->since = step.now;
  if (step.state.sparkplug_notes().contains(will.topic))
    step.watch(step.now, {Due::Kind::sparkplug, 0, {}});
}

void note_sparkplug_message(Step& step, const Connection* publisher, const Message& message) {
  if (publisher != nullptr) {
    const auto& known = step.context.sparkplug.by_connection;
    const auto found = known.find(publisher->id);
    if (found != known.end() && found->second->data_topic == message.topic) {
      found->second->data_at = step.now;
      return check_seq(step, *publisher, *found->second, message);
    }
  }
  note_any_message(step, publisher, message);
}

void note_sparkplug_refusal(Step& step, std::string_view topic, std::string_view cause) {
  const SparkplugTopic parsed = parse_sparkplug(topic);
  if (SparkplugNode* const node = known_node(step.context.sparkplug, parsed))
    node->next_seq.reset();
  if (parsed.is_birth())
    record_node_problem(step, ProblemKind::sparkplug_birth_refused, parsed, cause, topic);
}

void note_sparkplug_forwarded(Step& step, std::string_view topic) {
  const SparkplugTopic parsed = parse_sparkplug(topic);
  SparkplugNode* const node = known_node(step.context.sparkplug, parsed);
  if (node == nullptr) return;
  node->next_seq.reset();
  node->data_at = step.now;
  if (const auto device = node->devices.find(parsed.device); device != node->devices.end())
    device->second.data_at = step.now;
}

void note_sparkplug_retained(Step& step, const Message& message) {
  const std::string_view birth = birth_of_certificate(message.topic);
  const std::string_view name = birth.empty() ? message.topic : birth;
  if (name.size() > SparkplugView::kTopicBytesMax) return;
  const SparkplugTopic topic = parse_sparkplug(name);
  if (topic.type == MessageType::state) return note_host_state(step, nullptr, message);
  SparkplugNode* const node = birth.empty() ? nullptr : node_entry(step.context.sparkplug, topic);
  if (node == nullptr) return;
  if (node->client_id.empty())
    node->client_id = excerpt(message.client_id(), SparkplugView::kTopicBytesMax);
  if (topic.device.empty()) {
    node->birth_at = message.published_at;
  } else if (SparkplugDevice* const device =
                 device_entry(step.context.sparkplug, *node, topic.device)) {
    device->birth_at = message.published_at;
  }
}

}  // namespace tandemq
