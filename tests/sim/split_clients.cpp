#include "tests/sim/split_clients.hpp"

#include "base/text.hpp"
#include "tests/unit/broker/packets.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace tandemq::sim {
namespace {

constexpr Milliseconds kSplitClientPause = 30ms;
constexpr std::size_t kSplitWindow = 2;
constexpr std::string_view kSplitFilter = "data/#";

}  // namespace

SplitClients::SplitClients(PairStage& stage)
    : stage_(stage),
      clients_{{{"writer-a", Kind::writer, kA},
                {"writer-b", Kind::writer, kB},
                {"early-1", Kind::early_reader, kA},
                {"early-2", Kind::early_reader, kB},
                {"late-a", Kind::late_reader, kA},
                {"late-b", Kind::late_reader, kB}}} {}

void SplitClients::act() {
  if (stage_.parts().world.now < next_at_) return;
  next_at_ = stage_.parts().world.now + kSplitClientPause;
  const bool is_busy = phase_ == Phase::paired || phase_ == Phase::split;
  for (Member& client : clients_) {
    if (client.link == nullptr) {
      if (!is_busy || stage_.once_in(client.kind == Kind::early_reader ? 12 : 3)) connect(client);
      continue;
    }
    for (const mqtt::Packet& packet : std::exchange(client.link->down, {})) take(client, packet);
    const bool leaves = client.kind == Kind::late_reader
                            ? is_busy && client.has_subscribed
                            : is_busy && stage_.once_in(client.kind == Kind::writer ? 20 : 4);
    if (client.link->closed || leaves) {
      disconnect(client);
    } else if (is_busy && client.kind == Kind::writer && client.is_accepted) {
      publish(client);
    }
  }
}

bool SplitClients::wants_connection(const Member& client, NodeIndex node) const {
  if (client.kind == Kind::early_reader) return true;
  if (client.kind == Kind::writer) return node == client.home && phase_ <= Phase::split;
  if (phase_ == Phase::split) return node == client.home && !client.has_subscribed;
  return phase_ == Phase::finishing ||
         stage_.parts().nodes[node].state().find_session(client.id) != nullptr;
}

void SplitClients::connect(Member& client) {
  const NodeIndex node = stage_.below(2);
  if (!stage_.leads(node) || !wants_connection(client, node)) return;
  client.node = node;
  client.link = &stage_.parts().nodes[node].front().open();
  mqtt::Connect packet = v5(client.id, client.kind == Kind::writer ? 0 : kNeverExpires);
  if (client.kind == Kind::writer) {
    packet = with_will(std::move(packet), will(kWillTopic, "dead"));
    packet.will->qos = mqtt::QoS::at_least_once;
    packet.will->retain = stage_.once_in(2);
  }
  client.link->up.emplace_back(std::move(packet));
}

void SplitClients::take(Member& client, const mqtt::Packet& packet) {
  if (const auto* connack = std::get_if<mqtt::Connack>(&packet)) {
    client.is_accepted = true;
    client.has_subscribed = client.has_subscribed && connack->session_present;
    if (client.kind == Kind::writer || client.has_subscribed) return;
    client.link->up.emplace_back(mqtt::Subscribe{1, {}, {entry(kSplitFilter, 2)}});
  } else if (std::holds_alternative<mqtt::SubscriptionAck>(packet)) {
    client.has_subscribed = true;
  } else if (const auto* answer = std::get_if<mqtt::Ack>(&packet)) {
    take_ack(client, *answer);
  } else if (const auto* delivery = std::get_if<mqtt::Publish>(&packet)) {
    if (const auto index = parse_number<std::size_t>(delivery->payload))
      messages_.at(*index).owed.erase(client.id);
    const bool is_once = delivery->qos == mqtt::QoS::exactly_once;
    client.link->up.emplace_back(
        ack(is_once ? mqtt::PacketType::pubrec : mqtt::PacketType::puback, delivery->packet_id));
  }
}

void SplitClients::take_ack(Member& client, const mqtt::Ack& packet) {
  if (packet.type == mqtt::PacketType::pubrel) {
    client.link->up.emplace_back(ack(mqtt::PacketType::pubcomp, packet.packet_id));
    return;
  }
  stage_.check(!mqtt::is_error(packet.reason), "a message is accepted");
  Published& published = messages_[client.unfinished.at(packet.packet_id)];
  published.is_acknowledged = true;
  published.is_shared = published.is_shared || phase_ == Phase::paired;
  if (packet.type == mqtt::PacketType::pubrec) {
    client.link->up.emplace_back(ack(mqtt::PacketType::pubrel, packet.packet_id));
  } else {
    client.unfinished.erase(packet.packet_id);
  }
}

void SplitClients::publish(Member& writer) {
  if (writer.unfinished.size() == kSplitWindow || stage_.once_in(2)) return;
  const std::size_t index = messages_.size();
  Published& published = messages_.emplace_back(Published{writer.node});
  for (const Member& reader : clients_)
    if (reader.has_subscribed && (reader.kind == Kind::early_reader || reader.home == writer.node))
      published.owed.insert(reader.id);
  const auto packet_id = static_cast<std::uint16_t>(index + 1);
  mqtt::Publish packet = message("data/" + std::to_string(index % 3), std::to_string(index),
                                 stage_.once_in(2) ? 1 : 2, packet_id);
  packet.retain = stage_.once_in(5);
  writer.unfinished[packet_id] = index;
  writer.link->up.emplace_back(std::move(packet));
}

void SplitClients::disconnect(Member& client) {
  std::exchange(client.link, nullptr)->left = true;
  client.is_accepted = false;
  client.unfinished.clear();
}

void SplitClients::on_node_ended(NodeIndex node) {
  for (Member& client : clients_)
    if (client.link != nullptr && client.node == node) disconnect(client);
}

std::size_t SplitClients::undelivered() const {
  return static_cast<std::size_t>(std::ranges::count_if(messages_, [](const Published& published) {
    return published.is_acknowledged && !published.owed.empty();
  }));
}

bool SplitClients::has_acknowledged_alone(NodeIndex node) const {
  const auto is_own = [node](const Published& published) {
    return published.node == node && published.is_acknowledged && !published.is_shared;
  };
  return static_cast<std::size_t>(std::ranges::count_if(messages_, is_own)) > kSplitWindow;
}

bool SplitClients::have_early_readers_subscribed() const {
  return std::ranges::all_of(clients_, [](const Member& client) {
    return client.kind != Kind::early_reader || client.has_subscribed;
  });
}

bool SplitClients::are_served_by(const State& state) const {
  return std::ranges::all_of(clients_, [&](const Member& client) {
    if (client.kind == Kind::writer) return client.unfinished.empty();
    const Session* const session = state.find_session(client.id);
    if (session == nullptr) return phase_ != Phase::finishing;
    return client.is_accepted && client.has_subscribed && session->filters.contains(kSplitFilter) &&
           session->outgoing.size() == 0;
  });
}

}  // namespace tandemq::sim
