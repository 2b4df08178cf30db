// Sparkplug hosts and edge nodes for a Fixture. All nodes are in the group "g".
#pragma once

#include "tests/unit/broker/fixture.hpp"

#include <string>

namespace tandemq::sparkplug_clients {

using Lines = std::vector<std::string>;

inline const std::string kState = "spBv1.0/STATE/scada";
inline const std::string kOnline = R"({"online":true})";
inline const std::string kOffline = R"({"online":false})";

inline std::string topic_of(const std::string& type, const std::string& name) {
  return "spBv1.0/g/" + type + "/" + name;
}

// Payloads. Their numbers are below 128.
inline std::string data(int seq) {
  return {'\x18', static_cast<char>(seq)};
}
inline std::string death(int bd_seq) {
  return std::string("\x12\x0b\x0a\x05") + "bdSeq\x20\x08\x58" + static_cast<char>(bd_seq);
}
inline std::string birth(int bd_seq) {
  return death(bd_seq) + data(0);
}

inline mqtt::Connect host_connect(const std::string& client_id = "scada") {
  mqtt::Will offline = will(kState, kOffline);
  offline.retain = true;
  return with_will(v5(client_id), offline);
}

// Returns a host that has subscribed and is online.
inline Client& join_host(Fixture& fixture) {
  Client& host = fixture.join(host_connect());
  host.subscribe("spBv1.0/g/#");
  host.publish(retained(kState, kOnline));
  return host;
}

// Returns a node that has subscribed to its commands. Each bdSeq has another client id.
inline Client& join_node(Fixture& fixture, const std::string& name, int bd_seq) {
  Client& node = fixture.join(with_will(v5(name + "-" + std::to_string(bd_seq)),
                                        will(topic_of("NDEATH", name), death(bd_seq))));
  node.subscribe(topic_of("NCMD", name));
  return node;
}

inline Client& born_node(Fixture& fixture, const std::string& name, int bd_seq) {
  Client& node = join_node(fixture, name, bd_seq);
  node.publish(topic_of("NBIRTH", name), birth(bd_seq));
  return node;
}

// Returns the topics of the messages that the client has received.
inline Lines topics_at(Client& client) {
  Lines topics;
  for (const mqtt::Packet& packet : client.drain())
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) topics.push_back(publish->topic);
  return topics;
}

// Returns the payloads of those messages that have this topic.
inline Lines payloads_at(Client& client, const std::string& topic) {
  Lines payloads;
  for (const mqtt::Packet& packet : client.drain()) {
    const auto* publish = std::get_if<mqtt::Publish>(&packet);
    if (publish != nullptr && publish->topic == topic) payloads.push_back(publish->payload);
  }
  return payloads;
}

inline Policy with_rules(const std::string& rules) {
  return {Anonymous::everywhere, {}, std::make_shared<const Acl>(Acl::parse(rules).value())};
}

}  // namespace tandemq::sparkplug_clients
