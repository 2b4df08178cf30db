#include "broker/broker.hpp"

#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/recorded.hpp"

using namespace tandemq;
using mqtt::PropertyId;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

TEST_CASE("a server that stops closes all, says 0x8B only to bridges, and publishes no will") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("#");
  Client& client = fixture.join(with_will(v5("c", 100), will("w", "dead")));
  Client& old = fixture.join(v311("o"));
  mqtt::Connect of_bridge = v5("b");
  of_bridge.properties.add_user("tandemq-bridge", "site");
  Client& bridge = fixture.join(std::move(of_bridge));
  fixture.batch([&] {
    fixture.primary().broker().disconnect_clients(fixture.now, fixture.primary().effects());
  });
  CHECK(bridge.next() == "DISCONNECT 0x8B");
  CHECK(client.next() == "closed");
  CHECK(old.next() == "closed");
  CHECK(watch.next() == "closed");
  CHECK(fixture.state().wills().size() == 1);
  CHECK(fixture.context().clients.connections.size() == 0);
}

TEST_CASE("[MQTT-4.13.2-1] with a Server Reference clients are sent there") {
  Config config = quiet();
  config.mqtt.server_reference = "other:1883";
  Fixture fixture(config);
  Client& client = fixture.join(v5("c"));
  fixture.batch([&] {
    fixture.primary().broker().disconnect_clients(fixture.now, fixture.primary().effects());
  });
  const auto goodbye = client.take<mqtt::Disconnect>();
  CHECK(goodbye.reason == ReasonCode::use_another_server);
  CHECK(*goodbye.properties.text(PropertyId::server_reference) == "other:1883");
}

TEST_CASE("a session that a stopping server has told goodbye is there when it is back") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 100));
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {
    fixture.primary().broker().disconnect_clients(fixture.now, fixture.primary().effects());
    publisher.send(message("t", "late", 1, 1));
  });
  fixture.advance(1'000s);
  CHECK(fixture.state().find_session("c") != nullptr);
  fixture.restart();
  CHECK(fixture.join(v5("c", 100)).connack.session_present);
}

TEST_CASE("after the process died sessions, queues, handshakes and retained messages go on") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 100));
  client.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p", 100));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 2);
  publisher.send(message("t", "3", 2, 77));
  publisher.publish(retained("kept", "r", 1));
  client.send(ack(mqtt::PacketType::pubrec, 2));
  fixture.restart();
  Client& back = fixture.join(v5("p", 100));
  CHECK(back.connack.session_present);
  mqtt::Publish repeated = message("t", "3", 2, 77);
  repeated.dup = true;
  back.send(repeated);
  back.send(ack(mqtt::PacketType::pubrel, 77));
  CHECK(back.all() == Lines{"PUBREC #77", "PUBCOMP #77"});
  Client& again = fixture.join(v5("c", 100));
  CHECK(again.all() == Lines{"t 1 q1 #1 dup", "PUBREL #2", "t 3 q2 #3 dup"});
  again.subscribe("kept");
  CHECK(again.all() == Lines{"kept r retain"});
}

TEST_CASE("after the process died the expiry of a connected session begins then") {
  Fixture fixture;
  fixture.join(v5("c", 10));
  fixture.join(v5("volatile"));
  fixture.restart();
  CHECK(fixture.state().session_count() == 1);
  fixture.advance(9s);
  CHECK(fixture.state().session_count() == 1);
  fixture.advance(1s);
  CHECK(fixture.state().session_count() == 0);
}

TEST_CASE("a dropped message is published under the dead letter topic with the reason") {
  Config config = quiet();
  config.mqtt.dead_letter_topic = "dead";
  config.limits.max_queued_messages = 1;
  Fixture fixture(config);
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("dead/#");
  Client& sleeper = fixture.join(v5("s", 10));
  sleeper.subscribe("t", 1);
  sleeper.lose();
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 1);
  fixture.advance(10s);
  CHECK(watch.all() == Lines{"dead/queue_full/t 1", "dead/session_ended/t 2"});
}

TEST_CASE("a dead letter whose topic would be too long is only counted") {
  Config config = quiet();
  config.mqtt.dead_letter_topic = "dead";
  Fixture fixture(config);
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("#");
  Client& client = fixture.join(v5("c"));
  CHECK(client.publish("$SYS/" + std::string(65'530, 'x'), "x", 1) == ReasonCode::not_authorized);
  CHECK(watch.next().empty());
  CHECK(fixture.drops(DropReason::reserved_topic) == 1);
}

TEST_CASE("deliveries that did not fit an outbox are counted under their client and topic") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  fixture.step(OutboxDropped{client.id(), "t", 3});
  CHECK(fixture.drops(DropReason::outbox_full) == 3);
  CHECK(recorded(fixture, timeline::Kind::dropped).back().subject == "c");
}

TEST_CASE("new settings hold for what comes") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  Config config = quiet();
  config.limits.max_qos = 0;
  auto acl = Acl::parse("topic read #\n");
  REQUIRE(acl);
  fixture.primary().broker().reload(config,
                                    std::make_shared<const Access>(Policy{
                                        Anonymous::nowhere, {}, std::make_shared<const Acl>(*acl)}),
                                    fixture.now, fixture.primary().effects());
  CHECK(client.subscribe("t", 2) == ReasonCode::success);
  client.publish("t", "x");
  CHECK(client.next().empty());
  CHECK(fixture.connect(v5("d")).next() == "CONNACK 0x87");
}

TEST_CASE("of much that expires together each tick takes a part") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {
    for (int i = 0; i < 15'000; ++i)
      publisher.send(with(retained("t/" + std::to_string(i), "x"),
                          mqtt::PropertyId::message_expiry_interval, 5U));
  });
  fixture.now += 6s;
  fixture.batch([&] { fixture.primary().tick(fixture.now); });
  CHECK(fixture.state().retained_topics().size() < 15'000);
  CHECK(fixture.state().retained_topics().size() > 14'000);
  fixture.advance(0ms);
  CHECK(fixture.state().retained_topics().size() == 0);
}
