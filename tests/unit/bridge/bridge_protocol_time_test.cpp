// BridgeProtocol with sites of other makes, and on slow lines.
#include "tests/unit/bridge/bridge_talk.hpp"

namespace tandemq {
namespace {

using enum BridgeDirection;
using mqtt::Ack;
using mqtt::PacketType;
using mqtt::QoS;

mqtt::Publish message(std::string topic, QoS qos = QoS::at_least_once, std::uint16_t id = 7) {
  mqtt::Publish packet;
  packet.topic = std::move(topic);
  packet.payload = "p";
  packet.qos = qos;
  packet.packet_id = id;
  return packet;
}

void grant(Talk& talk, const mqtt::Subscribe& asked, mqtt::ReasonCode reason = {}) {
  talk.answer(mqtt::SubscriptionAck{
      PacketType::suback, asked.packet_id, {}, std::vector(asked.entries.size(), reason)});
}

}  // namespace

TEST_CASE("a backlog ahead of the SUBACK is forwarded, however long it takes") {
  Talk talk({{"#", in, 1, "", ""}});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{});
  const auto asked = talk.there<mqtt::Subscribe>();
  talk.answer(message("first"));
  talk.protocol.tick(talk.now);
  talk.here<mqtt::Connect>();
  CHECK(talk.here<mqtt::Publish>().topic == "first");
  for (int i = 0; i < 200; ++i) {
    talk.now += 9s;
    talk.protocol.tick(talk.now);
    talk.protocol.record_traffic(talk.now);
  }
  grant(talk, asked);
  CHECK(talk.protocol.is_serving());
}

TEST_CASE("an acknowledgement is awaited while bytes move and no later PINGREQ is answered") {
  Talk talk({{"#", out, 1, "", ""}});
  talk.begin();
  talk.protocol.on_local_packet(message("large"));
  for (int i = 0; i < 100; ++i) {
    talk.now += 10s;
    talk.protocol.record_traffic(talk.now);
    talk.protocol.tick(talk.now);
  }
  CHECK_FALSE(talk.protocol.end());
  CHECK(talk.protocol.stall(talk.now).empty());
}

TEST_CASE("a site that owes a response stalls the bridge, and an idle one does not") {
  Talk talk({{"#", out, 1, "", ""}});
  CHECK_FALSE(talk.protocol.stall(talk.now + kStallThreshold).empty());  // No CONNACK.
  talk.begin();
  CHECK(talk.protocol.stall(talk.now + 20s).empty());
  talk.protocol.on_local_packet(message("alarm"));
  CHECK(talk.protocol.stall(talk.now + (kStallThreshold - 1ms)).empty());
  talk.now += kStallThreshold;
  talk.protocol.tick(talk.now);
  CHECK(talk.protocol.stall(talk.now).ends_with("has stopped responding"));
  talk.answer(mqtt::Ping{PacketType::pingresp});
  CHECK(talk.protocol.stall(talk.now).ends_with("does not acknowledge messages"));
  talk.answer(Ack{PacketType::puback, 7, {}, {}});
  CHECK(talk.protocol.stall(talk.now).empty());
  CHECK(talk.protocol.is_serving());
}

TEST_CASE("a steady flow that stops is followed by one PINGREQ, and then by a stall") {
  Talk talk({{"#", in, 0, "", ""}});
  talk.begin();
  for (int i = 0; i < 2; ++i) talk.answer(message("t", QoS::at_most_once, 0));
  const Instant stopped = talk.now;
  talk.protocol.tick(stopped + 3s);
  talk.there<mqtt::Ping>();
  talk.protocol.tick(stopped + kStallThreshold);
  CHECK(talk.there_is_silent());
  CHECK(talk.protocol.stall(stopped + kStallThreshold).ends_with("has stopped responding"));
}

TEST_CASE("an outgoing message of QoS 0 is followed by one PINGREQ, and then by a stall") {
  Talk talk({{"#", out, 0, "", ""}});
  talk.begin();
  talk.protocol.on_local_packet(message("t", QoS::at_most_once, 0));
  talk.there<mqtt::Publish>();
  talk.protocol.tick(talk.now + 3s);
  talk.there<mqtt::Ping>();
  talk.protocol.tick(talk.now + kStallThreshold);
  CHECK(talk.there_is_silent());
  CHECK(talk.protocol.stall(talk.now + kStallThreshold).ends_with("has stopped responding"));
}

TEST_CASE("retained messages of `in` lines are fetched again, those of QoS 1 after the backlog") {
  const std::string mark = "$bridge/west/there/";
  Talk talk({{"q0", in, 0, "", ""}, {"q1", in, 1, "", ""}, {"q2", in, 2, "", ""}},
            {{"$bridge/west/joined", mark + "q0", mark + "q1", mark + "q2"}, {}});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{true, {}, {}});
  grant(talk, talk.there<mqtt::Subscribe>());
  for (const char* filter : {"q0", "q1"}) {
    talk.protocol.tick(talk.now);
    const auto again = talk.there<mqtt::Subscribe>();
    REQUIRE(again.entries.size() == 1);
    CHECK(again.entries[0].filter == filter);
    CHECK(again.entries[0].retain_handling == 0);
    talk.now += 1s;
  }
  talk.protocol.tick(talk.now);
  CHECK(talk.there_is_silent());
}

TEST_CASE("a message above the QoS of the other site goes out with a lower one") {
  for (const QoS most : {QoS::at_least_once, QoS::at_most_once}) {
    BridgeSettings limits;
    limits.max_qos = static_cast<std::uint8_t>(most);
    Talk talk({{"#", out, 2, "", ""}}, {}, mqtt::Version::v5, {}, limits);
    talk.begin();
    talk.protocol.on_local_packet(message("a", QoS::exactly_once));
    CHECK(talk.there<mqtt::Publish>().qos == most);
    if (most == QoS::at_least_once) talk.answer(Ack{PacketType::puback, 7, {}, {}});
    CHECK(talk.here<Ack>() == Ack{PacketType::pubrec, 7, {}, {}});
    talk.protocol.on_local_packet(Ack{PacketType::pubrel, 7, {}, {}});
    CHECK(talk.here<Ack>() == Ack{PacketType::pubcomp, 7, {}, {}});
    CHECK(talk.silent());
    CHECK(talk.protocol.is_idle());
  }
}

TEST_CASE("with MQTT 3.1.1 a granted QoS of 1 is the limit for what goes out, too") {
  Talk talk({{"down", in, 2, "", ""}}, {}, mqtt::Version::v311);
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{});
  grant(talk, talk.there<mqtt::Subscribe>(), mqtt::ReasonCode::granted_qos1);
  CHECK(talk.protocol.limits().qos_max == 1);
}

TEST_CASE("a PUBACK for QoS 2 lowers the limit, and the next connection knows that") {
  const std::string mark = "$bridge/west/qos1";
  Talk talk({{"up", out, 2, "", ""}}, {}, mqtt::Version::v311);
  talk.begin();
  CHECK(talk.protocol.limits().window == 20);
  talk.protocol.on_local_packet(message("up", QoS::exactly_once));
  talk.answer(Ack{PacketType::puback, 7, {}, {}});
  CHECK(talk.here<mqtt::Subscribe>().entries.at(0).filter == mark);
  CHECK(talk.here<Ack>().type == PacketType::pubrec);

  Talk next({{"up", out, 2, "", ""}}, {{"$bridge/west/joined", mark}, {}}, mqtt::Version::v311);
  next.answer(mqtt::Connack{true, {}, {}});
  CHECK(next.protocol.limits().qos_max == 1);
}

TEST_CASE("a handshake of QoS 2 from before max_qos was lowered is completed at both sides") {
  BridgeSettings limits;
  limits.max_qos = 1;
  Talk talk({{"#", out, 2, "", ""}}, {{}, {7}}, mqtt::Version::v5, {}, limits);
  talk.begin();
  talk.protocol.on_local_packet(Ack{PacketType::pubrel, 7, {}, {}});
  CHECK(talk.there<Ack>().type == PacketType::pubrel);
  CHECK(talk.here<Ack>().type == PacketType::pubcomp);
}

TEST_CASE("with MQTT 3.1.1 a line keeps its subscription through a comparison") {
  Talk talk({{"a", both, 1, "", ""}}, {{"$bridge/west/joined", "$bridge/west/there/a"}, {}},
            mqtt::Version::v311);
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{true, {}, {}});
  talk.compare();
  CHECK(talk.early_entries.at(0).qos == QoS::at_least_once);
  CHECK(talk.there_is_silent());
}

TEST_CASE("a long comparison keeps to the Keep Alive, and those pings do not end it") {
  Talk talk({{"#", both, 1, "", ""}});
  talk.answer(mqtt::Connack{});
  talk.there<mqtt::Connect>();
  talk.there<mqtt::Subscribe>();
  talk.there<mqtt::Ping>();
  mqtt::Publish fetched = message("a", QoS::at_most_once, 0);
  fetched.retain = true;
  talk.now += 30s;
  talk.answer(fetched);
  talk.protocol.tick(talk.now);
  talk.there<mqtt::Ping>();
  for (const bool is_last : {false, false, true}) {
    talk.answer(mqtt::Ping{PacketType::pingresp});
    CHECK(talk.protocol.take_comparison_request().has_value() == is_last);
  }
}

TEST_CASE("without No Local a line goes both ways, and our own messages are dropped") {
  Talk talk({{"a", both, 1, "", ""}}, {}, mqtt::Version::v311);
  talk.begin();
  talk.protocol.on_local_packet(message("a"));
  talk.there<mqtt::Publish>();
  talk.answer(message("a", QoS::at_least_once, 1));
  CHECK(talk.there<Ack>().packet_id == 1);
  CHECK(talk.silent());
  talk.answer(message("a", QoS::at_least_once, 2));
  CHECK(talk.here<mqtt::Publish>().packet_id == 2);
}

TEST_CASE("a message with an invalid topic is acknowledged, dropped and reported") {
  Talk talk({{"#", in, 1, "", ""}});
  talk.begin();
  for (const char* topic : {"", "a/#"}) {
    talk.answer(message(topic));
    CHECK(talk.there<Ack>().type == PacketType::puback);
  }
  CHECK(talk.silent());
  CHECK(talk.protocol.take_dropped().at(0).count == 2);
}

TEST_CASE("the state topic gets 1 at both sites, and 0 is the will at both") {
  BridgeSettings with_state;
  with_state.state_topic = "up";
  Talk talk({{"a", out, 1, "", ""}}, {}, mqtt::Version::v5, {}, with_state);
  CHECK(*talk.there<mqtt::Connect>().will == mqtt::Will{QoS::at_most_once, true, "up", "0", {}});
  talk.answer(mqtt::Connack{});
  CHECK(talk.here<mqtt::Connect>().will->payload == "0");
  talk.here<mqtt::Subscribe>();
  const auto state = talk.here<mqtt::Publish>();
  CHECK((state.payload == "1" && state.retain));
  CHECK(talk.there<mqtt::Publish>() == state);
  talk.protocol.fail("it is stopped");
  CHECK(talk.silent());
}

}  // namespace tandemq
