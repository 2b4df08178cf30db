#include "server/net/bridge_session.hpp"

#include "base/fmt.hpp"
#include "base/shell_word.hpp"
#include "bridge/bridge_topics.hpp"
#include "broker/bridging/site.hpp"
#include "broker/operate.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace tandemq {
namespace {

// Returns the stored settings of a bridge, or "" if there is no such bridge.
std::string text_in_force(const State& state, const std::string& name) {
  const auto found = state.bridges().find(name);
  return found == state.bridges().end() ? "" : found->second.settings;
}

std::vector<BridgeSet> unwanted(const State& state, const std::vector<BridgeSettings>& wanted) {
  std::vector<BridgeSet> bridges;
  for (const auto& [name, bridge] : state.bridges())
    if (!bridge.settings.empty() && std::ranges::count(wanted, name, &BridgeSettings::name) == 0)
      bridges.push_back(bridge);
  return bridges;
}

// prepare_session() leaves the QoS of a subscription alone, because the other site may have lowered
// it. So a subscription whose line has another QoS now is removed first.
void drop_changed_lines(Step& step, const BridgeSettings& next) {
  const auto before = parse_bridges(text_in_force(step.state, next.name), next.name, "");
  std::vector<mqtt::SubscribeEntry> kept;
  if (before && !before->empty()) kept = local_subscriptions(before->front());
  std::map<std::string, mqtt::QoS> wanted;
  for (const mqtt::SubscribeEntry& entry : local_subscriptions(next))
    wanted[entry.filter] = entry.qos;
  std::erase_if(kept, [&](const mqtt::SubscribeEntry& entry) {
    const auto found = wanted.find(entry.filter);
    return found == wanted.end() || found->second != entry.qos;
  });
  prepare_session(step, client_of(next), kept);
}

// Counts the queued messages that no topic line of `next` carries. Returns "12", "" for none, or
// "up to 12" if some are only on disk or there are too many to examine.
std::string count_without_line(const Outgoing& queue, const BridgeLineIndex& next) {
  constexpr std::size_t kLookedAtMax = 50'000;
  const std::size_t looked_at = std::min(queue.size(), kLookedAtMax);
  std::size_t unknown = queue.size() - looked_at;
  std::size_t count = 0;
  for (std::size_t i = 0; i < looked_at; ++i) {
    const Delivery delivery = queue[i];
    if (delivery.on_disk()) ++unknown;
    if (delivery.message() && !next.translate(delivery.message()->topic)) ++count;
  }
  if (unknown > 0) return fmt::format("up to {}", count + unknown);
  return count > 0 ? std::to_string(count) : "";
}

void add_losses(std::vector<std::string>& lines, const State& state, const BridgeSettings& before,
                const BridgeSettings& next) {
  const BridgeLineIndex outgoing(next.topics, BridgeDirection::out);
  const bool less_goes_out = std::ranges::any_of(before.topics, [&](const BridgeTopic& old) {
    return goes_out(old) && !outgoing.covers(old.local_prefix + old.filter);
  });
  const Session* const session = state.find_session(client_of(next));
  if (less_goes_out && session != nullptr)
    if (const std::string count = count_without_line(session->outgoing, outgoing); !count.empty())
      lines.push_back(fmt::format(
          "! No line carries {} of the waiting messages. They are kept for 'bridge retry'.",
          count));
}

// Publishes the local state "0" for a bridge that has no will to do so, such as a new one.
void announce_not_connected(Step& step, const BridgeSettings& settings) {
  const std::string& topic = settings.state_topic;
  if (topic.empty() || step.state.wills().contains(client_of(settings))) return;
  // A line would carry the "0" to the other site after the bridge has published "1" there.
  if (to_remote_topic(settings.topics, topic)) return;
  if (const MessageRef old = step.state.find_retained(topic); old && old->payload == "0") return;
  Message state;
  state.topic = topic;
  state.payload = "0";
  state.retain = true;
  std::ignore = publish_message(step, std::move(state));  // The next attempt to connect retries.
}

}  // namespace

std::vector<BridgeSettings> bridges_in_force(const State& state, const std::string& cluster) {
  std::vector<BridgeSettings> bridges;
  for (const auto& [name, bridge] : state.bridges())
    if (auto parsed = parse_bridges(bridge.settings, name, cluster); parsed && !parsed->empty())
      bridges.push_back(std::move(parsed->front()));
  return bridges;
}

void note_invalid_bridges(BrokerContext& context, Instant now) {
  for (const auto& [name, bridge] : context.state.bridges()) {
    const auto parsed = parse_bridges(bridge.settings, name, context.policy.config.cluster_id);
    if (parsed) continue;
    const std::string client_id = std::string(kBridgePrefix) + name;
    context.telemetry.notes.problems.record(
        {ProblemKind::invalid_bridge, client_id, {}, parsed.error().text}, now);
  }
}

std::vector<std::string> bridge_losses(const BrokerContext& context,
                                       const std::vector<BridgeSettings>& wanted) {
  const State& state = context.state;
  std::vector<std::string> lines;
  for (const BridgeSettings& bridge : wanted) {
    const std::string before = text_in_force(state, bridge.name);
    if (before == bridge.text) continue;
    const auto old = parse_bridges(before, bridge.name, context.policy.config.cluster_id);
    if (old && !old->empty()) add_losses(lines, state, old->front(), bridge);
  }
  for (const BridgeSet& bridge : unwanted(state, wanted))
    lines.push_back(fmt::format(
        "bridge '{}': stopped; messages wait for it until you run: tandemqctl bridge delete {}",
        bridge.name, shell_argument(bridge.name)));
  return lines;
}

std::vector<std::string> set_bridges(Step& step, const std::vector<BridgeSettings>& wanted) {
  std::vector<std::string> losses = bridge_losses(step.context, wanted);
  for (BridgeSet& bridge : unwanted(step.state, wanted)) {
    bridge.settings.clear();  // Its queue keeps its limits.
    step.apply(bridge);
  }
  for (const BridgeSettings& one : wanted) {
    if (text_in_force(step.state, one.name) == one.text) continue;
    drop_changed_lines(step, one);
    step.apply(BridgeSet{one.name, one.text, one.queue_messages, one.queue_bytes, one.queue_qos0});
    prepare_session(step, client_of(one), local_subscriptions(one));
  }
  return losses;
}

BridgeSession bridge_session(Primary& primary, const BridgeSettings& settings, Instant now,
                             const std::array<std::uint8_t, 16>& entropy) {
  Step step(primary.broker().context(), now, primary.effects());
  name_site(step, entropy);
  const std::string client_id = client_of(settings);
  prepare_session(step, client_id, local_subscriptions(settings));
  const Session& session = *step.state.find_session(client_id);
  BridgeSession known{session.filters, {}};
  for (std::size_t i = 0; i < session.outgoing.inflight_count(); ++i)
    known.packet_ids.insert(session.outgoing[i].packet_id);
  announce_not_connected(step, settings);
  return known;
}

}  // namespace tandemq
