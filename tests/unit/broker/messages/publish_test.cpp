#include "broker/messages/publish.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::PacketType;
using mqtt::PropertyId;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

TEST_CASE(
    "[MQTT-4.3.2-4, MQTT-3.3.4-1] a QoS 1 PUBLISH is answered by PUBACK, 0x10 without receivers") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.send(message("a", "x", 1, 7));
  CHECK(client.next() == "PUBACK #7 0x10");
  client.subscribe("a");
  client.send(message("a", "x", 1, 8));
  CHECK(client.all() == Lines{"a x", "PUBACK #8"});
}

TEST_CASE("[MQTT-4.3.3-8, -11] QoS 2 is answered by PUBREC and PUBCOMP, without 0x10") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.send(message("a", "x", 2, 7));
  client.send(ack(PacketType::pubrel, 7));
  CHECK(client.all() == Lines{"PUBREC #7", "PUBCOMP #7"});
}

TEST_CASE("[MQTT-4.3.3-10] a QoS 2 PUBLISH that comes again with DUP is not delivered again") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("a", 0);
  Client& client = fixture.join(v5("c", 100));
  client.send(message("a", "x", 2, 7));
  mqtt::Publish again = message("a", "x", 2, 7);
  again.dup = true;
  client.send(again);
  client.lose();
  Client& back = fixture.join(v5("c", 100));
  back.send(again);
  CHECK(back.next() == "PUBREC #7");
  CHECK(watch.all() == Lines{"a x"});
  back.send(ack(PacketType::pubrel, 7));
  back.send(message("a", "y", 2, 7));
  CHECK(watch.all() == Lines{"a y"});
}

TEST_CASE("[MQTT-4.3.3-10] a QoS 2 PUBLISH that is repeated without DUP is not delivered again") {
  Fixture fixture;
  fixture.join(v5("w", 100)).subscribe("#", 1);
  Client& client = fixture.join(v5("c", 100));
  client.send(with(message("a", "x", 2, 7), PropertyId::topic_alias, 1U));
  client.send(with(message("", "y", 2, 8), PropertyId::topic_alias, 1U));
  SUBCASE("from the log") {}
  SUBCASE("from the tables") {
    fixture.advance(10s);
  }
  fixture.restart();
  Client& back = fixture.join(v5("c", 100));
  back.send(with(message("a", "x", 2, 7), PropertyId::topic_alias, 2U));
  back.send(with(message("", "y", 2, 8), PropertyId::topic_alias, 2U));
  back.send(message("a", "y", 2, 8));
  CHECK(back.all() == Lines{"PUBREC #7", "PUBREC #8", "PUBREC #8"});
  CHECK(fixture.state().find_session("w")->outgoing.size() == 2);
  back.send(ack(PacketType::pubrel, 7));
  back.send(message("a", "x", 2, 7));
  CHECK(fixture.state().find_session("w")->outgoing.size() == 3);
}

TEST_CASE("a QoS 2 message that MQTT 3 acknowledges and drops is dropped once") {
  Fixture fixture;
  Client& client = fixture.join(v311("c", false));
  client.send(message("$SYS/a", "x", 2, 7));
  client.send(message("$SYS/a", "x", 2, 7));
  CHECK(client.all() == Lines{"PUBREC #7", "PUBREC #7"});
  CHECK(fixture.drops(DropReason::reserved_topic) == 1);
}

TEST_CASE("[MQTT-3.3.1-1] an open QoS 2 packet id with other content and no DUP is a new message") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("a", 0);
  fixture.join(v5("c", 100)).send(message("a", "x", 2, 7));
  // The client has lost its session state, the broker has not.
  Client& back = fixture.join(v5("c", 100));
  back.send(message("a", "y", 2, 7));
  CHECK(back.next() == "PUBREC #7");
  CHECK(watch.all() == Lines{"a x", "a y"});
  back.send(message("a", "y", 2, 7));  // A repeat of the new message.
  CHECK(watch.all().empty());
  watch.subscribe("b", 0);
  back.send(message("b", "y", 2, 7));
  CHECK(watch.all() == Lines{"b y"});
  CHECK(back.all() == Lines{"PUBREC #7", "PUBREC #7"});
  back.send(ack(PacketType::pubrel, 7));
  CHECK(back.next() == "PUBCOMP #7");
  CHECK(fixture.state().find_session("c")->incoming.empty());
}

TEST_CASE("a PUBREL for an id that is not known is answered with success") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.send(ack(PacketType::pubrel, 9));
  CHECK(client.next() == "PUBCOMP #9");
}

TEST_CASE("[MQTT-3.3.4-7] more QoS 2 messages open than Receive Maximum end with 0x93") {
  Config config = quiet();
  config.limits.receive_maximum = 2;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c", 100));
  client.send(message("a", "x", 2, 1));
  client.send(message("a", "x", 2, 2));
  CHECK(client.all() == Lines{"PUBREC #1", "PUBREC #2"});
  client.send(message("a", "x", 2, 3));
  CHECK(client.next() == "DISCONNECT 0x93");
  CHECK(client.closed());
  // The count begins anew with the connection, whatever the session still has open.
  Client& back = fixture.join(v5("c", 100));
  back.send(message("a", "x", 2, 3));
  back.send(message("a", "x", 2, 4));
  CHECK(back.all() == Lines{"PUBREC #3", "PUBREC #4"});
}

TEST_CASE("[MQTT-3.3.2-8] Topic Alias 0 or above the maximum ends with 0x94") {
  Fixture fixture;
  Client& zero = fixture.join(v5("a"));
  zero.send(with(message("t", "x"), PropertyId::topic_alias, 0U));
  CHECK(zero.next() == "DISCONNECT 0x94");
  Client& high = fixture.join(v5("b"));
  high.send(with(message("t", "x"), PropertyId::topic_alias, 11U));
  CHECK(high.next() == "DISCONNECT 0x94");
}

TEST_CASE("a topic alias stands for its topic, can be changed, and ends with the connection") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("#");
  Client& client = fixture.join(v5("c", 100));
  client.send(with(message("t", "1"), PropertyId::topic_alias, 1U));
  client.send(with(message("", "2"), PropertyId::topic_alias, 1U));
  client.send(with(message("u", "3"), PropertyId::topic_alias, 1U));
  client.send(with(message("", "4"), PropertyId::topic_alias, 1U));
  CHECK(watch.all() == Lines{"t 1", "t 2", "u 3", "u 4"});
  client.lose();
  Client& back = fixture.join(v5("c", 100));
  back.send(with(message("", "5"), PropertyId::topic_alias, 1U));
  CHECK(back.next() == "DISCONNECT 0x82");
}

TEST_CASE(
    "[MQTT-3.2.2-11, MQTT-3.2.2-14] a QoS or RETAIN that is not supported ends the connection") {
  Config config = quiet();
  config.limits.max_qos = 1;
  config.mqtt.retain_available = false;
  Fixture fixture(config);
  Client& first = fixture.join(v5("a"));
  first.send(message("t", "x", 2, 1));
  CHECK(first.next() == "DISCONNECT 0x9B");
  Client& second = fixture.join(v5("b"));
  second.send(retained("t", "x"));
  CHECK(second.next() == "DISCONNECT 0x9A");
}

TEST_CASE("[MQTT-3.3.4-6] a Subscription Identifier in a client's PUBLISH is a protocol error") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.send(with(message("t", "x"), PropertyId::subscription_identifier, 1U));
  CHECK(client.next() == "DISCONNECT 0x82");
}

TEST_CASE("[MQTT-3.3.5-2] without the right to publish 5.0 gets 0x87") {
  auto acl = Acl::parse("topic read #\ntopic write ok\n");
  REQUIRE(acl);
  Fixture fixture(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)});
  Client& told = fixture.join(v5("a"));
  CHECK(told.publish("no", "x", 1) == ReasonCode::not_authorized);
  CHECK(told.publish("no", "x", 2) == ReasonCode::not_authorized);
  CHECK(told.publish("no", "x", 0) == ReasonCode::success);
  CHECK(told.publish("ok", "x", 1) == ReasonCode::no_matching_subscribers);
  CHECK(fixture.drops(DropReason::not_authorized) == 3);
}

TEST_CASE(
    "[MQTT311-3.3.5-2] MQTT 3: what is always refused is acknowledged, and logged each minute") {
  auto acl = Acl::parse("topic read #\ntopic write ok\n");
  REQUIRE(acl);
  Config config = quiet();
  config.limits.max_qos = 1;
  Fixture fixture(config, {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)});
  std::vector<std::string> log;
  fixture.context().telemetry.audit.listen([&](AuditEvent&& event) { log.push_back(event.cause); },
                                           false);
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("#");
  Client& client = fixture.join(v311("c"));
  client.send(message("no", "x", 0));
  client.send(message("no", "x", 1, 1));
  client.send(message("$SYS/broker/x", "x", 1, 2));
  client.send(message("ok", "x", 2, 3));  // Above mqtt.max_qos.
  client.send(message("ok", "good", 1, 4));
  CHECK(client.all() == Lines{"PUBACK #1", "PUBACK #2", "PUBREC #3", "PUBACK #4"});
  CHECK(watch.all() == Lines{"ok good"});
  CHECK(fixture.drops(DropReason::not_authorized) == 2);
  CHECK(fixture.drops(DropReason::reserved_topic) == 1);
  REQUIRE(log.size() == 1);
  CHECK(log[0].find("published to 'no': no right to publish to this topic") != std::string::npos);
  fixture.advance(60s);
  client.send(message("$SYS/broker/x", "x", 1, 5));
  REQUIRE(log.size() == 2);
  CHECK(log[1].find("clients cannot publish to $SYS") != std::string::npos);
  CHECK(log[1].find("3 messages since the last such line") != std::string::npos);
}

TEST_CASE("MQTT 3: a message that a quota refuses is not acknowledged, for it may be taken later") {
  Config config = quiet();
  config.limits.max_retained_messages = 0;
  Fixture fixture(config);
  Client& client = fixture.join(v311("c"));
  client.send(retained("t", "x", 1, 1));
  CHECK(client.next() == "closed");
}

TEST_CASE("mqtt.refused_publish = close ends the connection of an MQTT 3 client") {
  Config config = quiet();
  config.mqtt.refused_publish = "close";
  Fixture fixture(config);
  Client& client = fixture.join(v311("c"));
  client.send(message("$SYS/x", "x", 0));
  CHECK(client.next().empty());
  client.send(message("$SYS/x", "x", 1, 1));
  CHECK(client.next() == "closed");
}

TEST_CASE("MQTT 3: a message that was too large to be read is acknowledged and counted") {
  Fixture fixture;
  Client& client = fixture.join(v311("c"));
  mqtt::Publish packet = message("t", "a packet of 9 bytes, at most 8 are taken", 2, 1);
  packet.too_large = true;
  client.send(packet);
  client.send(ack(PacketType::pubrel, 1));
  CHECK(client.all() == Lines{"PUBREC #1", "PUBCOMP #1"});
  CHECK(fixture.drops(DropReason::too_large) == 1);
  CHECK(fixture.context().telemetry.limit_hits.count(Limit::max_packet_size) == 1);
}

TEST_CASE("mqtt.allow_control_characters = false refuses topics and filters with a line feed") {
  Config config = quiet();
  Fixture open(config);
  CHECK(open.join(v5("c")).publish("a\nb", "x", 1) == ReasonCode::no_matching_subscribers);
  config.mqtt.allow_control_characters = false;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c"));
  CHECK(client.publish("a\nb", "x", 1) == ReasonCode::topic_name_invalid);
  CHECK(client.subscribe("a\nb/#") == ReasonCode::topic_filter_invalid);
  CHECK(fixture.connect(with_will(v5("d"), will("a\nb", "x"))).next() == "CONNACK 0x90");
}

TEST_CASE("topics of the server cannot be published to") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  CHECK(client.publish("$SYS/broker/x", "x", 1) == ReasonCode::not_authorized);
  CHECK(client.publish("$share/g/x", "x", 2) == ReasonCode::not_authorized);
  CHECK(client.publish("$other", "x", 1) == ReasonCode::no_matching_subscribers);
}

TEST_CASE("a topic of too many levels is refused with 0x90") {
  Config config = quiet();
  config.limits.max_topic_levels = 3;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c"));
  CHECK(client.publish("a/b/c", "x", 1) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish("a/b/c/d", "x", 1) == ReasonCode::topic_name_invalid);
  CHECK(fixture.drops(DropReason::refused) == 1);
}

TEST_CASE("a payload that is not the UTF-8 it claims to be is refused with 0x99") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  const auto text = [](std::string_view payload) {
    return with(message("t", payload, 1), PropertyId::payload_format_indicator, 1U);
  };
  CHECK(client.publish(text("\xFF")) == ReasonCode::payload_format_invalid);
  CHECK(client.publish(text("\xC3\xA4")) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish("t", "\xFF", 1) == ReasonCode::no_matching_subscribers);
}

TEST_CASE(
    "[MQTT-3.3.2-4, -15, -16, -17, -18, -20] what belongs to the message is forwarded unaltered") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe("t");
  mqtt::Publish packet = message("t", "x");
  packet.properties.add(PropertyId::payload_format_indicator, 1U);
  packet.properties.add_user("b", "2");
  packet.properties.add(PropertyId::response_topic, "reply");
  packet.properties.add(PropertyId::correlation_data, std::string_view("\0\1", 2));
  packet.properties.add(PropertyId::content_type, "text");
  packet.properties.add_user("a", "1");
  const mqtt::Properties sent = packet.properties;
  client.send(std::move(packet));
  CHECK(client.take<mqtt::Publish>().properties == sent);
}

TEST_CASE("limits.max_retained_messages refuses another topic, not a change of one") {
  Config config = quiet();
  config.limits.max_retained_messages = 1;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c"));
  CHECK(client.publish(retained("a", "1", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish(retained("b", "1", 1)) == ReasonCode::quota_exceeded);
  CHECK(client.publish(retained("a", "2", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish(retained("b", "", 1)) == ReasonCode::no_matching_subscribers);
}
