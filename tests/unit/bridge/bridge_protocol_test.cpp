#include "bridge/bridge_protocol.hpp"

#include "mqtt/via.hpp"
#include "tests/unit/bridge/bridge_talk.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using enum BridgeDirection;
using mqtt::Ack;
using mqtt::PacketType;
using mqtt::PropertyId;
using mqtt::QoS;
using mqtt::ReasonCode;
using Kind = BridgeProtocol::End::Kind;

mqtt::Publish message(std::string topic, QoS qos = QoS::at_least_once, std::uint16_t id = 7) {
  mqtt::Publish packet;
  packet.topic = std::move(topic);
  packet.payload = "p";
  packet.qos = qos;
  packet.packet_id = id;
  return packet;
}

}  // namespace

TEST_CASE("a new bridge greets the other site, subscribes there, and then here") {
  Talk talk(
      {{"sensors/#", both, 1, "", ""}, {"cmd/#", in, 2, "", "site7/"}, {"up", out, 2, "", ""}});
  const auto hello = talk.there<mqtt::Connect>();
  CHECK(hello.client_id == "plant.west");
  CHECK(hello.clean_start);
  CHECK(hello.properties.list()[0].text == mqtt::kBridgeProperty);
  talk.answer(mqtt::Connack{});
  talk.compare();
  const auto wanted = talk.there<mqtt::Subscribe>();
  REQUIRE(talk.early_entries.size() == 3);
  CHECK(talk.early_entries[2].filter == "site7/cmd/#");
  REQUIRE(wanted.entries.size() == 1);
  CHECK(wanted.entries[0] == mqtt::SubscribeEntry{"site7/cmd/#", QoS::exactly_once, true, true, 0});
  talk.answer(message("site7/cmd/early"));
  CHECK_FALSE(talk.protocol.is_serving());
  talk.answer(mqtt::SubscriptionAck{
      PacketType::suback, wanted.packet_id, {}, {ReasonCode::not_authorized}});
  CHECK(talk.protocol.is_serving());
  CHECK(talk.protocol.take_warnings() ==
        std::vector<std::string>{"the other site denies a subscription to 'site7/cmd/#'; it is "
                                 "tried again every 5 minutes"});
  const auto session = talk.here<mqtt::Connect>();
  CHECK(session.client_id == "$bridge/west");
  CHECK_FALSE(session.clean_start);
  const auto own = talk.here<mqtt::Subscribe>();
  REQUIRE(own.entries.size() == 6);
  CHECK(own.entries[0].filter == "sensors/#");
  CHECK(own.entries[1].filter == "up");
  CHECK(own.entries[2].filter == "$bridge/west/joined");
  CHECK(own.entries[3].filter == "$bridge/west/here/up");
  CHECK(own.entries[4].filter == "$bridge/west/there/sensors/#");
  CHECK(talk.here<mqtt::Publish>().topic == "cmd/early");
  CHECK(talk.here<mqtt::Subscribe>().entries.at(0).filter == "$bridge/west/here/sensors/#");
}

TEST_CASE("a bridge that comes back ends subscriptions that it has no longer") {
  const BridgeSession before{{"out/#", "old/#", "$bridge/west/joined", "$bridge/west/there/in/#",
                              "$bridge/west/there/gone"},
                             {65'535, 1}};
  Talk talk({{"out/#", out, 1, "", ""}, {"in/#", in, 1, "", ""}, {"more", in, 1, "", ""}}, before);
  CHECK_FALSE(talk.there<mqtt::Connect>().clean_start);
  SUBCASE("the other site has the session") {
    talk.answer(mqtt::Connack{true, {}, {}});
    const auto wanted = talk.there<mqtt::Subscribe>();
    REQUIRE(wanted.entries.size() == 2);  // An earlier SUBSCRIBE may not have arrived.
    CHECK(wanted.entries[0] == mqtt::SubscribeEntry{"in/#", QoS::at_least_once, true, true, 1});
    CHECK(wanted.packet_id == 65'534);  // The other one is in flight.
    CHECK(talk.there<mqtt::Unsubscribe>().filters == std::vector<std::string>{"gone"});
    talk.answer(mqtt::SubscriptionAck{
        PacketType::suback, wanted.packet_id, {}, {ReasonCode{}, ReasonCode{}}});
    talk.here<mqtt::Connect>();
    CHECK(talk.here<mqtt::Unsubscribe>().filters ==
          std::vector<std::string>{"$bridge/west/there/gone", "old/#"});
  }
  SUBCASE("it has forgotten it") {
    talk.answer(mqtt::Connack{});
    CHECK(talk.there<mqtt::Subscribe>().entries.size() == 2);
    CHECK(talk.silent());
    CHECK(talk.protocol.take_warnings()[0].starts_with("the other site has forgotten the session"));
  }
}

TEST_CASE("a bridge that comes back neither repeats nor cancels the retained messages of a line") {
  Talk talk({{"out/#", out, 1, "", ""}},
            {{"out/#", "$bridge/west/joined", "$bridge/west/here/out/#"}, {}});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{true, {}, {}});
  talk.here<mqtt::Connect>();
  CHECK(talk.here<mqtt::Subscribe>().entries[0].retain_handling == 1);
}

TEST_CASE("with MQTT 3.1.1 a bridge that comes back subscribes to new topics only") {
  const BridgeSession before{{"$bridge/west/joined", "$bridge/west/there/in/#"}, {}};
  Talk talk({{"in/#", in, 1, "", ""}, {"more", in, 1, "", ""}}, before, mqtt::Version::v311);
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{true, {}, {}});
  CHECK(talk.there<mqtt::Subscribe>().entries.size() == 1);
}

TEST_CASE("a bridge reports to its own broker that the other site has lost the session") {
  for (const bool is_lost : {false, true}) {
    Talk talk({{"out", out, 2, "", ""}}, {{"$bridge/west/joined"}, {}});
    talk.there<mqtt::Connect>();
    talk.answer(mqtt::Connack{!is_lost, {}, {}});
    const auto session = talk.here<mqtt::Connect>();
    const bool says_so = session.properties.list().back().text == mqtt::kNewSessionProperty;
    CHECK(says_so == is_lost);
  }
}

TEST_CASE("a bridge hands handshakes over with their packet ids, and renames topics") {
  Talk talk({{"t/#", both, 2, "here/", "there/"}});
  talk.begin();
  talk.protocol.on_local_packet(message("here/t/1", QoS::exactly_once, 9));
  const auto sent = talk.there<mqtt::Publish>();
  CHECK(sent.topic == "there/t/1");
  CHECK(sent.packet_id == 9);
  talk.answer(Ack{PacketType::pubrec, 9, {}, {}});
  CHECK(talk.here<Ack>().type == PacketType::pubrec);
  talk.protocol.on_local_packet(Ack{PacketType::pubrel, 9, {}, {}});
  CHECK(talk.there<Ack>().type == PacketType::pubrel);
  talk.answer(Ack{PacketType::pubcomp, 9, ReasonCode::packet_identifier_not_found, {}});
  CHECK(talk.here<Ack>().reason == ReasonCode::success);

  talk.answer(message("there/t/2", QoS::at_least_once, 9));
  const auto taken = talk.here<mqtt::Publish>();
  CHECK(taken.topic == "here/t/2");
  talk.protocol.on_local_packet(Ack{PacketType::puback, 9, ReasonCode::not_authorized, {}});
  CHECK(talk.there<Ack>().reason == ReasonCode::success);  // It could do nothing about it.
  CHECK(talk.protocol.counts().dropped == 1);

  talk.answer(message("elsewhere", QoS::exactly_once, 10));
  CHECK(talk.there<Ack>().type == PacketType::pubrec);
  talk.answer(Ack{PacketType::pubrel, 10, {}, {}});
  CHECK(talk.here<Ack>().type == PacketType::pubrel);
  CHECK(talk.protocol.counts().sent == 1);
  CHECK(talk.protocol.counts().received == 1);
}

TEST_CASE("a message that the other site refuses is counted, one that it cannot take now is kept") {
  Talk talk({{"#", out, 1, "", ""}});
  talk.begin();
  talk.protocol.on_local_packet(message("a"));
  talk.there<mqtt::Publish>();
  SUBCASE("for good") {
    talk.answer(Ack{PacketType::puback, 7, ReasonCode::not_authorized, {}});
    CHECK(talk.here<Ack>().reason == ReasonCode::not_authorized);
    CHECK(talk.protocol.counts().refused == 1);
    CHECK(talk.protocol.is_serving());
  }
  SUBCASE("for now") {
    talk.answer(Ack{PacketType::puback, 7, ReasonCode::quota_exceeded, {}});
    REQUIRE(talk.protocol.end());
    CHECK(talk.protocol.end()->kind == Kind::lost);
    talk.there<mqtt::Disconnect>();
    CHECK(talk.silent());
  }
}

TEST_CASE("the answer to CONNECT says whether another try is of use") {
  for (const auto& [reason, kind] :
       {std::pair(ReasonCode::unsupported_protocol_version, Kind::other_version),
        std::pair(ReasonCode::implementation_specific_error, Kind::other_version),
        std::pair(ReasonCode::bad_user_name_or_password, Kind::refused),
        std::pair(ReasonCode::server_busy, Kind::lost)}) {
    Talk talk({{"#", out, 1, "", ""}});
    talk.answer(mqtt::Connack{false, reason, {}});
    REQUIRE(talk.protocol.end());
    CHECK(talk.protocol.end()->kind == kind);
  }
}

TEST_CASE("the limits of the other site are kept") {
  Talk talk({{"#", out, 2, "", ""}});
  mqtt::Connack connack;
  connack.properties.add(PropertyId::maximum_qos, 1U);
  connack.properties.add(PropertyId::retain_available, 0U);
  connack.properties.add(PropertyId::receive_maximum, 5U);
  connack.properties.add(PropertyId::maximum_packet_size, 100'000U);
  talk.answer(std::move(connack));
  const auto session = talk.here<mqtt::Connect>();
  CHECK(session.properties.number(PropertyId::receive_maximum) == 10);  // Some wait here.
  CHECK(talk.here<mqtt::Subscribe>().entries[0].qos == QoS::at_least_once);
  auto kept = message("a");
  kept.retain = true;
  talk.protocol.on_local_packet(std::move(kept));
  talk.there<mqtt::Connect>();
  CHECK_FALSE(talk.there<mqtt::Publish>().retain);
  auto large = message("b");
  large.payload.resize(100'000);
  talk.protocol.on_local_packet(std::move(large));
  CHECK(is_error(talk.here<Ack>().reason));
  CHECK(talk.protocol.take_warnings()[0] ==
        "a message of 'b' is not sent, and kept in '$bridge/west/refused': it is larger than the "
        "other site accepts");
}

TEST_CASE("a site that says nothing, or acknowledges nothing, is given up") {
  Talk talk({{"#", out, 1, "", ""}});
  SUBCASE("while it is greeted") {
    talk.protocol.tick(talk.now + 11s);
    CHECK(talk.protocol.end()->error ==
          "the other site does not respond to CONNECT and SUBSCRIBE in time");
  }
  SUBCASE("later") {
    talk.begin();
    talk.now += 31s;
    talk.protocol.tick(talk.now);
    CHECK(talk.there<mqtt::Ping>().type == PacketType::pingreq);
    talk.answer(mqtt::Ping{PacketType::pingresp});
    talk.protocol.tick(talk.now + 89s);
    CHECK_FALSE(talk.protocol.end());
    talk.protocol.tick(talk.now + 91s);
    CHECK(talk.protocol.end()->error == "it has sent nothing for 91 s");
  }
  SUBCASE("with a message on its way") {
    talk.begin();
    talk.protocol.on_local_packet(message("a"));
    for (int i = 0; i < 7; ++i) {
      CHECK_FALSE(talk.protocol.end());
      talk.now += 10s;
      talk.answer(mqtt::Ping{PacketType::pingresp});
      talk.protocol.tick(talk.now);
    }
    CHECK(talk.protocol.end()->error == "it does not acknowledge messages");
  }
}

TEST_CASE("a subscription that was denied is asked for again, and works once it is granted") {
  Talk talk({{"cmd/#", in, 1, "", ""}, {"up", out, 1, "", ""}});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{});
  const auto deny = [&](ReasonCode reason) {
    const auto wanted = talk.there<mqtt::Subscribe>();
    REQUIRE(wanted.entries.size() == 1);
    CHECK(wanted.entries[0].filter == "cmd/#");
    talk.answer(mqtt::SubscriptionAck{PacketType::suback, wanted.packet_id, {}, {reason}});
  };
  deny(ReasonCode::not_authorized);
  CHECK(talk.protocol.is_serving());
  CHECK(talk.protocol.denied_filters().contains("cmd/#"));
  talk.begun();
  talk.now += 20s;
  talk.protocol.tick(talk.now);
  CHECK(talk.silent());
  talk.pass_time(300);
  deny(ReasonCode::granted_qos1);
  CHECK(talk.protocol.denied_filters().empty());
  CHECK(talk.here<mqtt::Subscribe>().entries[0].filter == "$bridge/west/there/cmd/#");
}

TEST_CASE("refused messages do not stop the ones behind them, however many there are") {
  Talk talk({{"#", out, 1, "", ""}});
  talk.begin();
  for (std::uint16_t id = 1; id <= 200; ++id) {
    talk.protocol.on_local_packet(message("a", QoS::at_least_once, id));
    talk.there<mqtt::Publish>();
    talk.answer(Ack{PacketType::puback, id, ReasonCode::not_authorized, {}});
  }
  CHECK(talk.protocol.is_serving());
  CHECK(talk.protocol.counts().refused == 200);
}

TEST_CASE("a site that ends the connection may say why") {
  Talk talk({{"#", out, 1, "", ""}});
  talk.begin();
  mqtt::Disconnect goodbye;
  SUBCASE("another client has the same id") {
    goodbye.reason = ReasonCode::session_taken_over;
    talk.answer(std::move(goodbye));
    CHECK(talk.protocol.end()->taken_over);
    CHECK(talk.protocol.end()->error.find("does the other node of the pair act as primary") !=
          std::string::npos);
  }
  SUBCASE("a message is too large for it") {
    talk.protocol.on_local_packet(message("a"));
    goodbye.reason = ReasonCode::packet_too_large;
    talk.answer(std::move(goodbye));
    CHECK(talk.protocol.end()->reason_code == ReasonCode::packet_too_large);
    CHECK(talk.protocol.end()->sole_unacknowledged_id == 7);
  }
  SUBCASE("it has moved") {
    goodbye.reason = ReasonCode::server_moved;
    goodbye.properties.add(PropertyId::server_reference, "b.example.com:1883");
    talk.answer(std::move(goodbye));
    CHECK(talk.protocol.end()->server_reference == "b.example.com:1883");
  }
}

TEST_CASE("retained messages that both sides have replace each other on neither") {
  Talk talk({{"t/#", both, 1, "", "x/"}});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{});
  const auto retained = [](std::string topic) {
    auto publish = message(std::move(topic), QoS::at_most_once, 0);
    publish.retain = true;
    return publish;
  };
  talk.compare({retained("x/t/1"), retained("x/t/2")}, {"t/1"});
  CHECK(talk.question->filters == std::vector<std::string>{"t/#"});
  CHECK(talk.question->remote_topics == std::set<std::string>{"t/1", "t/2"});
  CHECK(talk.protocol.take_warnings()[0].starts_with("1 retained topics exist on both sides"));
  CHECK(talk.early_entries ==
        std::vector<mqtt::SubscribeEntry>{{"x/t/#", QoS::at_most_once, true, true, 0},
                                          {"x/t/#", QoS::at_least_once, true, true, 1}});
  talk.here<mqtt::Connect>();
  const auto first = talk.here<mqtt::Subscribe>();
  CHECK(first.entries[0].retain_handling == 2);
  CHECK(talk.here<mqtt::Publish>().topic == "t/2");
  // The line counts as begun only after its retained messages, so a takeover cannot lose them.
  const std::string mark = "$bridge/west/here/t/#";
  CHECK(std::ranges::count(first.entries, mark, &mqtt::SubscribeEntry::filter) == 0);
  CHECK(talk.here<mqtt::Subscribe>().entries.at(0).filter == mark);
  CHECK(talk.silent());
}

TEST_CASE("the other site has no more unanswered messages than the window, and the next at once") {
  Talk talk({{"#", out, 2, "", ""}}, {{"$bridge/west/joined"}, {9}});
  talk.there<mqtt::Connect>();
  mqtt::Connack connack{true, {}, {}};
  connack.properties.add(PropertyId::receive_maximum, 2U);
  talk.answer(std::move(connack));
  talk.begun();
  talk.protocol.on_local_packet(Ack{PacketType::pubrel, 9, {}, {}});  // Of the last connection.
  talk.there<Ack>();
  for (std::uint16_t id = 1; id <= 3; ++id)
    talk.protocol.on_local_packet(message(std::to_string(id), QoS::exactly_once, id));
  CHECK(talk.there<mqtt::Publish>().topic == "1");
  CHECK(talk.there_is_silent());
  talk.answer(Ack{PacketType::pubcomp, 9, {}, {}});
  CHECK(talk.there<mqtt::Publish>().topic == "2");
  talk.answer(Ack{PacketType::pubrec, 1, {}, {}});
  CHECK(talk.there_is_silent());
}

TEST_CASE("a broker without room answers no message, and its own go out") {
  Talk talk({{"#", both, 1, "", ""}});
  talk.begin();
  talk.protocol.on_local_packet(message("out", QoS::at_least_once, 3));
  talk.there<mqtt::Publish>();
  talk.protocol.on_local_packet(Ack{PacketType::puback, 7, ReasonCode::quota_exceeded, {}});
  talk.answer(message("b", QoS::at_least_once, 8));
  CHECK(talk.silent());
  talk.protocol.tick(talk.now + 10s);
  CHECK(talk.there<mqtt::Ping>() == mqtt::Ping{PacketType::pingreq});  // It may have moved.
  talk.answer(Ack{PacketType::puback, 3, {}, {}});
  talk.protocol.tick(talk.now + 1s);
  CHECK_FALSE(talk.protocol.end());  // The next one may be on its way.
  talk.protocol.tick(talk.now + 3s);
  REQUIRE(talk.protocol.end());
  CHECK(talk.protocol.end()->error == "this broker has no room now: Quota exceeded");
}

TEST_CASE("a site that was killed gets a PUBREL for the old messages that fill it") {
  Talk talk({{"#", out, 2, "", ""}}, {{"$bridge/west/joined"}, {5}});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{true, {}, {}});
  talk.begun();
  talk.protocol.on_local_packet(message("a", QoS::exactly_once, 7));
  talk.there<mqtt::Publish>();
  talk.answer(Ack{PacketType::pubrec, 7, ReasonCode::quota_exceeded, {}});
  const std::set<std::uint16_t> released = talk.releases();
  CHECK(released.size() == 65'533);
  CHECK_FALSE(released.contains(5));
  CHECK_FALSE(released.contains(7));
  talk.there<mqtt::Ping>();
  CHECK_FALSE(talk.protocol.end());
  talk.answer(Ack{PacketType::pubcomp, 9, {}, {}});
  CHECK(talk.silent());
  talk.answer(mqtt::Ping{PacketType::pingresp});
  REQUIRE(talk.protocol.end());
  CHECK(talk.protocol.end()->error == "it cannot take messages now: Quota exceeded");
  CHECK_FALSE(talk.protocol.end()->stuck);
}

TEST_CASE("a slow site loses messages of QoS 0 alone") {
  Talk talk({{"#", out, 1, "", ""}});
  talk.begin();
  talk.protocol.set_congested(true);
  talk.protocol.on_local_packet(message("a", QoS::at_most_once, 0));
  CHECK(talk.silent());
  CHECK(talk.protocol.counts().dropped == 1);
  talk.protocol.on_local_packet(message("b"));
  talk.protocol.set_congested(false);
  CHECK(talk.there<mqtt::Publish>().topic == "b");
}

}  // namespace tandemq
