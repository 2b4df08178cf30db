// Talk: a BridgeProtocol whose two brokers are the test: it answers the packets of both sides one
// by one. A packet of another kind than expected fails the test.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_echoes.hpp"
#include "bridge/bridge_protocol.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {

struct Talk {
  explicit Talk(std::vector<BridgeTopic> topics, BridgeSession session = {{}, {}},
                mqtt::Version version = mqtt::Version::v5, BridgeBounds bounds = {},
                BridgeSettings more = {})
      : settings(settings_with(std::move(topics), std::move(more))),
        protocol(settings, greeting_with(version, bounds), std::move(session), now) {}

  template <class Packet>
  Packet there() {
    return next<Packet>(packets().there);
  }
  template <class Packet>
  Packet here() {
    return next<Packet>(packets().here);
  }
  bool silent() { return there_is_silent() && kept.here.empty(); }
  bool there_is_silent() { return packets().there.empty(); }
  void answer(mqtt::Packet packet) { protocol.from_there(std::move(packet), now); }
  // As far as both sides have greeted and subscribed.
  void begin() {
    there<mqtt::Connect>();
    answer(mqtt::Connack{});
    const auto goes_both_ways = [](const BridgeTopic& row) {
      return row.direction == BridgeDirection::both;
    };
    if (std::ranges::any_of(settings.topics, goes_both_ways)) compare();
    while (!packets().there.empty()) {
      const auto asked = there<mqtt::Subscribe>();
      answer(mqtt::SubscriptionAck{mqtt::PacketType::suback,
                                   asked.packet_id,
                                   {},
                                   std::vector<mqtt::ReasonCode>(asked.entries.size())});
    }
    REQUIRE(protocol.serves());
    packets().here.clear();
  }

  // The other site has no retained messages, or these.
  void compare(std::vector<mqtt::Publish> theirs = {}, const std::set<std::string>& both = {}) {
    const auto look = there<mqtt::Subscribe>();
    CHECK(look.entries[0].qos == mqtt::QoS::at_most_once);
    there<mqtt::Ping>();
    answer(mqtt::SubscriptionAck{mqtt::PacketType::suback, look.packet_id, {}, {}});
    const bool any = !theirs.empty();
    for (mqtt::Publish& one : theirs) answer(std::move(one));
    answer(mqtt::Ping{mqtt::PacketType::pingresp});
    if (any) {
      CHECK_FALSE(protocol.take_question());
      there<mqtt::Ping>();
      answer(mqtt::Ping{mqtt::PacketType::pingresp});
    }
    question = protocol.take_question();
    REQUIRE(question);
    protocol.compared(both);
    if (protocol.dialect().version != mqtt::Version::v5) there<mqtt::Unsubscribe>();
  }
  void begun() { packets().here.clear(); }
  std::set<std::uint16_t> releases() {
    std::set<std::uint16_t> ids;
    for (const mqtt::Packet& packet : packets().there)
      if (const auto* ack = std::get_if<mqtt::Ack>(&packet)) ids.insert(ack->packet_id);
    std::erase_if(kept.there,
                  [](const auto& one) { return std::holds_alternative<mqtt::Ack>(one); });
    return ids;
  }
  // The other site answers each PINGREQ.
  void pass_time(int seconds) {
    for (int i = 0; i < seconds; i += 10) {
      now += 10s;
      protocol.tick(now);
      answer(mqtt::Ping{mqtt::PacketType::pingresp});
      std::erase_if(packets().there,
                    [](const auto& one) { return std::holds_alternative<mqtt::Ping>(one); });
    }
    std::erase_if(kept.here,
                  [](const auto& one) { return std::holds_alternative<mqtt::Ping>(one); });
  }

  BridgeSettings settings;
  std::optional<BridgeComparison> question;
  Instant now{1'000};
  BridgeEchoes echoes;
  BridgeProtocol protocol;
  BridgeProtocol::Packets kept;

 private:
  BridgeGreeting greeting_with(mqtt::Version version, BridgeBounds bounds) {
    BridgeGreeting greeting{{version, version == mqtt::Version::v5}, {}, 2'000'000};
    greeting.bounds = bounds;
    greeting.was_probed = true;
    greeting.echoes = &echoes;
    return greeting;
  }
  static BridgeSettings settings_with(std::vector<BridgeTopic> topics, BridgeSettings settings) {
    settings.name = "west";
    settings.client_id = "plant.west";
    settings.topics = std::move(topics);
    return settings;
  }
  BridgeProtocol::Packets& packets() {
    auto more = protocol.take_packets();
    std::move(more.there.begin(), more.there.end(), std::back_inserter(kept.there));
    std::move(more.here.begin(), more.here.end(), std::back_inserter(kept.here));
    return kept;
  }
  template <class Packet>
  static Packet next(std::vector<mqtt::Packet>& list) {
    REQUIRE(!list.empty());
    REQUIRE(std::holds_alternative<Packet>(list.front()));
    Packet packet = std::get<Packet>(std::move(list.front()));
    list.erase(list.begin());
    return packet;
  }
};

}  // namespace tandemq
