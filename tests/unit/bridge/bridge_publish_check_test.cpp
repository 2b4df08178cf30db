#include "bridge/bridge_publish_check.hpp"

#include <deque>
#include <functional>
#include <utility>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using mqtt::PacketType;

// A broker with one persistent session, and faults that the test can switch on.
struct Site {
  std::function<bool(mqtt::Publish&)> forwards = [](mqtt::Publish&) { return true; };
  std::function<bool(const mqtt::Packet&)> closes_at = [](const mqtt::Packet&) { return false; };
  bool sends_retained = true;
  bool repeats_backlog = false;
  bool hides_session = false;

  std::optional<mqtt::Publish> retained;
  std::optional<std::vector<mqtt::Publish>> session;
  bool is_bridge = false;
  bool is_subscribed = false;
  std::deque<mqtt::Packet> responses;

  void on(const mqtt::Connect& connect) {
    is_bridge = !connect.clean_start;
    is_subscribed = is_bridge && session;
    if (connect.clean_start && connect.client_id == "plant") session.reset();
    responses.emplace_back(mqtt::Connack{is_subscribed && !hides_session, {}, {}});
    if (!is_subscribed) return;
    for (const mqtt::Publish& publish : *session) responses.emplace_back(publish);
    if (!repeats_backlog) session->clear();
  }
  void on(const mqtt::Subscribe& subscribe) {
    is_subscribed = true;
    if (is_bridge) session.emplace();
    responses.emplace_back(mqtt::SubscriptionAck{
        PacketType::suback, subscribe.packet_id, {}, {mqtt::ReasonCode::success}});
    if (retained && sends_retained) responses.emplace_back(*retained);
  }
  void on(mqtt::Publish message) {
    if (message.qos != mqtt::QoS::at_most_once)
      responses.emplace_back(mqtt::Ack{PacketType::puback, message.packet_id, {}, {}});
    if (!forwards(message)) return;
    if (message.retain) retained = message.payload.empty() ? std::nullopt : std::optional(message);
    if (is_subscribed && !is_bridge) responses.emplace_back(message);
    if (session) session->push_back(message);
  }
  void on(const mqtt::Ping&) { responses.emplace_back(mqtt::Ping{PacketType::pingresp}); }
  template <class Other>
  void on(const Other&) {}
};

struct Outcome {
  std::string error;
  std::vector<std::string> caveats;
};

Outcome check_against(Site& site, BridgeDirection direction = BridgeDirection::both,
                      std::uint8_t qos_max = 2) {
  BridgeSettings settings;
  settings.client_id = "plant";
  settings.topics = {{"#", direction, 2, "", ""}};
  SiteLimits limits;
  limits.qos_max = qos_max;
  BridgePublishCheck check(settings, "t", {mqtt::Version::v311, true}, limits, {});
  Instant now;
  for (int turn = 0; turn < 1'000 && !check.done(); ++turn) {
    if (!check.is_connected()) check.on_connected(now);
    for (const mqtt::Packet& packet : check.take_packets()) {
      if (site.closes_at(packet)) check.on_lost("it closes the connection");
      if (check.is_connected())
        std::visit([&site](const auto& alternative) { site.on(alternative); }, packet);
    }
    if (site.responses.empty()) check.tick(now += 1s);
    for (const mqtt::Packet& packet : std::exchange(site.responses, {}))
      check.on_packet(packet, now);
  }
  REQUIRE(check.done());
  CHECK_FALSE(site.retained);
  CHECK_FALSE(site.session);
  return {check.error(), check.caveats()};
}

std::string only_caveat_of(Site& site) {
  const Outcome outcome = check_against(site);
  CHECK(outcome.error.empty());
  REQUIRE(outcome.caveats.size() == 1);
  return outcome.caveats.front();
}

bool has_topic(const mqtt::Packet& packet, std::string_view topic) {
  const auto* const message = std::get_if<mqtt::Publish>(&packet);
  return message != nullptr && message->topic == topic;
}

}  // namespace

TEST_CASE("a site without faults gets no caveat, and keeps no trace of the test messages") {
  for (const auto direction : {BridgeDirection::out, BridgeDirection::in, BridgeDirection::both})
    for (const int qos_max : {0, 1, 2}) {
      Site site;
      const Outcome outcome = check_against(site, direction, static_cast<std::uint8_t>(qos_max));
      CHECK(outcome.error.empty());
      CHECK(outcome.caveats.empty());
    }
}

TEST_CASE("a site that keeps the session without setting Session Present gets a caveat") {
  Site site;
  site.hides_session = true;
  CHECK(only_caveat_of(site).starts_with("Session: the other site never says"));
}

TEST_CASE("each fault of a site gets one caveat") {
  Site site;
  std::string expected;
  SUBCASE("a message of the burst is lost") {
    site.forwards = [](mqtt::Publish& publish) { return !publish.payload.ends_with(" 7"); };
    expected = "delivered only 59. They had QoS 1 and 2. Set max_qos = 1.";
  }
  SUBCASE("a topic is changed") {
    site.forwards = [](mqtt::Publish& publish) {
      if (publish.topic == "t/a.b") publish.topic = "t/a/b";
      return true;
    };
    expected = "Topic: a message to 't/a.b' arrives as 't/a/b'.";
  }
  SUBCASE("a topic closes the connection") {
    site.closes_at = [](const mqtt::Packet& packet) { return has_topic(packet, "t/a b"); };
    expected = "'t/a b' does not arrive, because it closes the connection.";
  }
  SUBCASE("no retained message is sent") {
    site.sends_retained = false;
    expected = "Try lines that name each topic.";
  }
  SUBCASE("the backlog is lost") {
    site.forwards = [](mqtt::Publish& publish) { return publish.topic != "t/backlog"; };
    expected = "while the session was offline, and only 0 arrived.";
  }
  SUBCASE("the backlog is repeated") {
    site.repeats_backlog = true;
    expected = "again at the next connection. Set max_qos = 1.";
  }
  const std::string caveat = only_caveat_of(site);
  CAPTURE(caveat);
  CHECK(caveat.ends_with(expected));
}

TEST_CASE("a site that drops all test messages fails the check, without caveats") {
  Site site;
  site.forwards = [](mqtt::Publish&) { return false; };
  const Outcome outcome = check_against(site);
  CHECK(outcome.error.ends_with("publish and subscribe to 't/#'"));
  CHECK(outcome.caveats.empty());
}

TEST_CASE("a check that fails halfway still deletes its retained message and its session") {
  Site site;
  site.closes_at = [](const mqtt::Packet& packet) { return has_topic(packet, "t/backlog"); };
  CHECK(check_against(site).error == "it closes the connection");
}

TEST_CASE("a connection that ends before its CONNACK is tried once more") {
  Site site;
  int connects = 0;
  int failures = 1;
  std::string expected;
  SUBCASE("the second attempt succeeds, as with NATS 2.9.10") {}
  SUBCASE("it fails too") {
    failures = 2;
    expected = "it closes the connection";
  }
  site.closes_at = [&](const mqtt::Packet& packet) {
    return std::holds_alternative<mqtt::Connect>(packet) && ++connects > 1 && failures-- > 0;
  };
  CHECK(check_against(site).error == expected);
}

}  // namespace tandemq
