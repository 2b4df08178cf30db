#include "broker/step.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::PacketType;
using Lines = std::vector<std::string>;

TEST_CASE("CONNACK and SUBACK of a durable session do not leave before their record is committed") {
  Fixture fixture;
  fixture.holds_commits = true;
  Client& client = fixture.connect(v5("c", 10));
  CHECK(client.next().empty());
  client.send(mqtt::Subscribe{1, {}, {entry("t")}});
  fixture.commit();
  CHECK(client.all() == Lines{"CONNACK", "SUBACK #1 0x00"});
}

TEST_CASE(
    "[MQTT-4.3.2-4] PUBACK, PUBREC, PUBCOMP and the deliveries of a logged message wait for the "
    "log") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 10));
  client.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p", 10));
  fixture.holds_commits = true;
  publisher.send(message("t", "1", 1, 1));
  publisher.send(message("t", "2", 2, 2));
  CHECK(publisher.next().empty());
  CHECK(client.next().empty());
  fixture.commit();
  CHECK(publisher.all() == Lines{"PUBACK #1", "PUBREC #2"});
  CHECK(client.all() == Lines{"t 1 q1 #1", "t 2 q2 #2"});
  publisher.send(ack(PacketType::pubrel, 2));
  client.send(ack(PacketType::pubrec, 2));
  CHECK(publisher.next().empty());
  CHECK(client.next().empty());
  fixture.commit();
  CHECK(publisher.next() == "PUBCOMP #2");
  CHECK(client.next() == "PUBREL #2");
}

TEST_CASE("QoS 0 and sessions that end with their connection wait for nothing") {
  Fixture fixture;
  Client& busy = fixture.join(v5("busy", 10));
  busy.subscribe("d", 1);
  Client& client = fixture.join(v5("c"));
  client.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p"));
  fixture.holds_commits = true;
  Client& other = fixture.join(v5("other"));
  other.send(message("d", "logged", 1, 1));
  CHECK(other.next().empty());
  publisher.send(message("t", "0"));
  publisher.send(message("t", "1", 1, 1));
  publisher.send(message("t", "2", 2, 2));
  publisher.send(ack(PacketType::pubrel, 2));
  publisher.send(mqtt::Unsubscribe{3, {}, {"none"}});
  CHECK(publisher.all() == Lines{"PUBACK #1", "PUBREC #2", "PUBCOMP #2", "UNSUBACK #3 0x11"});
  CHECK(client.all() == Lines{"t 0", "t 1 q1 #1", "t 2 q2 #2"});
}

TEST_CASE("what goes to one client stays in order, whatever of it waits") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 10));
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  fixture.holds_commits = true;
  publisher.send(message("t", "1", 1, 1));
  publisher.send(message("t", "2", 0));
  publisher.send(mqtt::Ping{});
  CHECK(client.next().empty());
  CHECK(publisher.next().empty());
  fixture.commit();
  CHECK(client.all() == Lines{"t 1 q1 #1", "t 2"});
  CHECK(publisher.all() == Lines{"PUBACK #1", "PINGRESP"});
}

TEST_CASE("a QoS 2 message reaches no receiver before its commit, and is not overtaken") {
  Fixture fixture;
  Client& plain = fixture.join(v5("plain", 10));
  plain.subscribe("t", 0);
  Client& clean = fixture.join(v5("clean"));
  clean.subscribe("t", 2);
  Client& member = fixture.join(v5("member"));
  member.subscribe("$share/g/t", 0);
  Client& publisher = fixture.join(v5("p", 10));
  fixture.holds_commits = true;
  publisher.send(message("t", "1", 2, 1));
  publisher.send(message("t", "2", 0));
  for (Client* receiver : {&plain, &clean, &member}) CHECK(receiver->all().empty());
  fixture.commit();
  CHECK(plain.all() == Lines{"t 1", "t 2"});
  CHECK(clean.all() == Lines{"t 1 q2 #1", "t 2"});
  CHECK(member.all() == Lines{"t 1", "t 2"});
}

TEST_CASE("a QoS 2 message also waits for its commit if a later step sends it") {
  Config config = quiet();
  config.limits.max_inflight = 1;
  config.acks.push_back({CommitLevel::memory, AckRule::Scope::topic, "t"});
  Fixture fixture(config);
  Client& reader = fixture.join(v5("reader"));
  Client& publisher = fixture.join(v5("p", 10));
  std::string expected;
  SUBCASE("from the queue of a clean session") {
    reader.subscribe("t", 1);
    publisher.publish("t", "first", 1);
    reader.drain();
    fixture.holds_commits = true;
    publisher.send(message("t", "x", 2, 9));
    reader.send(ack(PacketType::puback, 1));
    expected = "t x q1";
  }
  SUBCASE("as a retained message") {
    fixture.holds_commits = true;
    publisher.send(retained("t", "x", 2, 9));
    reader.subscribe("t", 0);
    expected = "t x retain";
  }
  CHECK(publisher.next() == "PUBREC #9");  // `ack` is only about the publisher.
  CHECK(reader.all().empty());
  fixture.commit();
  CHECK(reader.next().starts_with(expected));
}

TEST_CASE("wills and dead letters of QoS 2 wait for their commit") {
  Config config = quiet();
  config.mqtt.dead_letter_topic = "dead";
  Fixture fixture(config);
  Client& watch = fixture.join(v5("watch"));
  std::string expected;
  SUBCASE("a will") {
    watch.subscribe("t", 0);
    mqtt::Will last = will("t", "gone");
    last.qos = mqtt::QoS::exactly_once;
    Client& device = fixture.join(with_will(v5("device"), std::move(last)));
    fixture.holds_commits = true;
    device.lose();
    expected = "t gone";
  }
  SUBCASE("a dead letter") {
    watch.subscribe("dead/#", 0);
    Client& away = fixture.join(v5("away", 100));
    away.subscribe("t", 2);
    away.disconnect();
    fixture.join(v5("p")).publish(
        with(message("t", "x", 2), mqtt::PropertyId::message_expiry_interval, 1U));
    fixture.holds_commits = true;
    fixture.advance(10s);
    fixture.connect(v5("away", 100));  // The message is found expired when it is to be sent.
    expected = "dead/expired/t x";
  }
  CHECK(watch.all().empty());
  fixture.commit();
  CHECK(watch.all() == Lines{expected});
}
