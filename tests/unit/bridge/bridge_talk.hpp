// Talk: a BridgeProtocol whose two brokers are the test: it answers the packets of both sides one
// by one. A packet of another kind than expected fails the test.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_duplicates.hpp"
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
    return next<Packet>(packets().remote);
  }
  template <class Packet>
  Packet here() {
    return next<Packet>(packets().local);
  }
  bool silent() { return there_is_silent() && kept.local.empty(); }
  bool there_is_silent() { return packets().remote.empty(); }
  void answer(mqtt::Packet packet) { protocol.on_remote_packet(std::move(packet), now); }
  // Runs until both sides are connected and subscribed.
  void begin() {
    there<mqtt::Connect>();
    answer(mqtt::Connack{});
    const auto goes_both_ways = [](const BridgeTopic& row) {
      return row.direction == BridgeDirection::both;
    };
    if (std::ranges::any_of(settings.topics, goes_both_ways)) compare();
    while (!packets().remote.empty()) {
      const auto asked = there<mqtt::Subscribe>();
      answer(mqtt::SubscriptionAck{mqtt::PacketType::suback,
                                   asked.packet_id,
                                   {},
                                   std::vector<mqtt::ReasonCode>(asked.entries.size())});
    }
    REQUIRE(protocol.is_serving());
    packets().local.clear();
  }

  // The other site has no retained messages, or these.
  void compare(std::vector<mqtt::Publish> theirs = {}, const std::set<std::string>& both = {}) {
    while (std::holds_alternative<mqtt::Subscribe>(packets().remote.at(0))) {
      const auto asked = there<mqtt::Subscribe>();
      std::ranges::copy(asked.entries, std::back_inserter(early_entries));
      answer(mqtt::SubscriptionAck{mqtt::PacketType::suback,
                                   asked.packet_id,
                                   {},
                                   std::vector<mqtt::ReasonCode>(asked.entries.size())});
    }
    there<mqtt::Ping>();
    const bool any = !theirs.empty();
    for (mqtt::Publish& publish : theirs) answer(std::move(publish));
    answer(mqtt::Ping{mqtt::PacketType::pingresp});
    if (any) {
      CHECK_FALSE(protocol.take_comparison_request());
      there<mqtt::Ping>();
      answer(mqtt::Ping{mqtt::PacketType::pingresp});
    }
    question = protocol.take_comparison_request();
    REQUIRE(question);
    protocol.on_comparison_result(both);
  }
  void begun() { packets().local.clear(); }
  std::set<std::uint16_t> releases() {
    std::set<std::uint16_t> ids;
    for (const mqtt::Packet& packet : packets().remote)
      if (const auto* ack = std::get_if<mqtt::Ack>(&packet)) ids.insert(ack->packet_id);
    std::erase_if(kept.remote,
                  [](const auto& queued) { return std::holds_alternative<mqtt::Ack>(queued); });
    return ids;
  }
  // The other site answers each PINGREQ.
  void pass_time(int seconds) {
    for (int i = 0; i < seconds; i += 10) {
      now += 10s;
      protocol.tick(now);
      answer(mqtt::Ping{mqtt::PacketType::pingresp});
      std::erase_if(packets().remote,
                    [](const auto& queued) { return std::holds_alternative<mqtt::Ping>(queued); });
    }
    std::erase_if(kept.local,
                  [](const auto& queued) { return std::holds_alternative<mqtt::Ping>(queued); });
  }

  BridgeSettings settings;
  std::optional<BridgeComparison> question;
  std::vector<mqtt::SubscribeEntry> early_entries;  // The subscriptions made for the comparison.
  Instant now{1'000};
  BridgeEchoes echoes;
  BridgeProtocol protocol;
  BridgeProtocol::Packets kept;

 private:
  BridgeConnectOptions greeting_with(mqtt::Version version, BridgeBounds bounds) {
    BridgeConnectOptions greeting{{version, version == mqtt::Version::v5}, {}, 2'000'000};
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
    std::move(more.remote.begin(), more.remote.end(), std::back_inserter(kept.remote));
    std::move(more.local.begin(), more.local.end(), std::back_inserter(kept.local));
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
