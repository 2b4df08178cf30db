#include "broker/messages/deliver.hpp"

#include "mqtt/frame.hpp"
#include "mqtt/identity.hpp"
#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::PacketType;
using mqtt::PropertyId;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

TEST_CASE("a message is delivered with the lower QoS of PUBLISH and subscription") {
  Fixture fixture;
  Client& low = fixture.join(v5("low"));
  low.subscribe("t", 0);
  Client& high = fixture.join(v5("high"));
  high.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p"));
  for (int qos = 0; qos < 3; ++qos) publisher.publish("t", std::to_string(qos), qos);
  CHECK(low.all() == Lines{"t 0", "t 1", "t 2"});
  CHECK(high.all() == Lines{"t 0", "t 1 q1 #1", "t 2 q2 #2"});
}

TEST_CASE(
    "[MQTT-4.4.0-1, MQTT-3.3.1-1] after a reconnect what is not acknowledged comes again, DUP, "
    "same ids") {
  Fixture fixture;
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 2);
  publisher.publish("t", "3", 2);
  first.send(ack(PacketType::pubrec, 3));
  CHECK(first.all() == Lines{"t 1 q1 #1", "t 2 q2 #2", "t 3 q2 #3", "PUBREL #3"});
  first.lose();
  publisher.publish("t", "4", 1);
  Client& again = fixture.join(v5("c", 100));
  CHECK(again.all() == Lines{"t 1 q1 #1 dup", "t 2 q2 #2 dup", "PUBREL #3", "t 4 q1 #4"});
}

TEST_CASE("[MQTT-3.3.4-9] no more is sent unacknowledged than the client's Receive Maximum") {
  Fixture fixture;
  Client& client = fixture.join(with(v5("c"), PropertyId::receive_maximum, 2U));
  client.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 1; i <= 4; ++i) publisher.publish("t", std::to_string(i), i == 1 ? 2 : 1);
  publisher.publish("t", "zero", 0);
  CHECK(client.all() == Lines{"t 1 q2 #1", "t 2 q1 #2", "t zero"});
  client.send(ack(PacketType::pubrec, 1));
  CHECK(client.all() == Lines{"PUBREL #1"});  // It counts until PUBCOMP.
  client.send(ack(PacketType::puback, 2));
  CHECK(client.all() == Lines{"t 3 q1 #3"});
  client.send(ack(PacketType::pubcomp, 1));
  CHECK(client.all() == Lines{"t 4 q1 #4"});
}

TEST_CASE("a window that is smaller after a reconnect lets out the old deliveries one by one") {
  Fixture fixture;
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 1; i <= 3; ++i) publisher.publish("t", std::to_string(i), 1);
  first.lose();
  Client& again = fixture.join(with(v5("c", 100), PropertyId::receive_maximum, 1U));
  publisher.publish("t", "4", 1);
  CHECK(again.all() == Lines{"t 1 q1 #1 dup"});
  again.send(ack(PacketType::puback, 2));  // Not sent on this connection, but on the first.
  CHECK(again.all().empty());
  again.send(ack(PacketType::puback, 1));
  CHECK(again.all() == Lines{"t 3 q1 #3 dup"});
  again.send(ack(PacketType::puback, 3));
  CHECK(again.all() == Lines{"t 4 q1 #4"});
}

TEST_CASE(
    "[MQTT-3.1.2-24, -25] a message larger than the client takes is dropped, the publisher is not "
    "notified") {
  Fixture fixture;
  Client& small = fixture.join(with(v5("c", 100), PropertyId::maximum_packet_size, 40U));
  small.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  CHECK(publisher.publish("t", std::string(60, 'x'), 1) == ReasonCode::success);
  CHECK(publisher.publish("t", "fits", 1) == ReasonCode::success);
  CHECK(small.next() == "t fits q1 #1");
  CHECK(fixture.drops(DropReason::packet_too_large) == 1);
}

TEST_CASE("the Maximum Packet Size applies to each copy of a message, with its own identifier") {
  Fixture fixture;
  Client& small = fixture.join(with(v5("c"), PropertyId::maximum_packet_size, 40U));
  small.subscribe({"t", mqtt::QoS::at_least_once}, 1);
  small.subscribe({"+", mqtt::QoS::at_least_once}, 2);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", std::string(30, 'x'), 1);  // Each copy has 40 bytes.
  CHECK(small.all().size() == 2);
  CHECK(fixture.drops(DropReason::packet_too_large) == 0);
  publisher.publish("t", std::string(31, 'x'), 1);
  CHECK(small.all().empty());
  CHECK(fixture.drops(DropReason::packet_too_large) == 2);
}

TEST_CASE("a message that is too large for one client reaches the others that keep sessions") {
  Fixture fixture;
  const auto limited = [](std::string_view id) {
    return with(v5(id, 100), PropertyId::maximum_packet_size, 60U);
  };
  Client& first = fixture.join(limited("a"));
  Client& second = fixture.join(v5("b", 100));
  Client& third = fixture.join(limited("c"));
  for (Client* client : {&first, &second, &third}) client->subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  CHECK(publisher.publish("t", std::string(200, 'x'), 1) == ReasonCode::success);
  CHECK(first.next().empty());
  CHECK(second.next_acknowledged() == "t " + std::string(200, 'x') + " q1 #1");
  CHECK(third.next().empty());
  CHECK(fixture.drops(DropReason::packet_too_large) == 2);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("what waited and is too large for the connection is dropped then") {
  Fixture fixture;
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", std::string(60, 'x'), 1);
  first.lose();
  publisher.publish("t", std::string(60, 'y'), 1);
  Client& small = fixture.join(with(v5("c", 100), PropertyId::maximum_packet_size, 40U));
  CHECK(small.next().empty());
  CHECK(fixture.drops(DropReason::packet_too_large) == 2);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("[MQTT-3.3.2-5, MQTT-3.3.2-6] a message expires in the queue; its interval counts down") {
  Fixture fixture;
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("t", 1);
  first.lose();
  Client& publisher = fixture.join(v5("p"));
  const auto with_lifetime = [](std::string_view payload, std::uint32_t s) {
    return with(message("t", payload, 1), PropertyId::message_expiry_interval, s);
  };
  publisher.publish(with_lifetime("short", 1));
  publisher.publish(with_lifetime("long", 6));
  fixture.advance(3s);
  Client& again = fixture.join(v5("c", 100));
  CHECK(again.next() == "t long q1 #1 expiry=3");
  CHECK(fixture.drops(DropReason::expired) == 1);
}

TEST_CASE("a message delivered at once has its whole expiry interval") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe("t");
  client.send(with(message("t", "x"), PropertyId::message_expiry_interval, 1U));
  CHECK(client.next() == "t x expiry=1");
}

TEST_CASE("QoS 0 for who is away is kept only if mqtt.queue_qos0 says so") {
  for (const bool kept : {false, true}) {
    Config config = quiet();
    config.mqtt.queue_qos0 = kept;
    Fixture fixture(config);
    Client& client = fixture.join(v5("c", 100));
    client.subscribe("t", 1);
    client.lose();
    fixture.join(v5("p")).publish("t", "x", 0);
    CHECK(fixture.join(v5("c", 100)).next() == (kept ? "t x" : ""));
  }
}

TEST_CASE("packet ids count up from 1, go round, and pass over those in flight") {
  Config config = quiet();
  config.limits.max_inflight = 3;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c"));
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "first", 1);
  CHECK(client.next() == "t first q1 #1");  // Never acknowledged.
  for (int i = 2; i <= 65'535; ++i) {
    fixture.batch([&] { publisher.send(message("t", "x", 1, 1)); });
    client.acknowledge(client.take<mqtt::Publish>());
  }
  publisher.publish("t", "round", 1);
  CHECK(client.next() == "t round q1 #2");
}

TEST_CASE("a bridge gets as many messages as its window says, whatever limits.max_inflight is") {
  Config config = quiet();
  config.limits.max_inflight = 3;
  Fixture fixture(config);
  Origin origin;
  origin.bridge = true;
  Client& bridge = fixture.open(origin);
  mqtt::Connect connect = v5("$bridge/west", 100);
  connect.properties.add(mqtt::PropertyId::receive_maximum, std::uint32_t{10});
  bridge.send(std::move(connect));
  bridge.drain();
  bridge.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 20; ++i) fixture.batch([&] { publisher.send(message("t", "x", 1, 1)); });
  CHECK(fixture.state().find_session("$bridge/west")->outgoing.inflight_count() == 10);
}

TEST_CASE("the messages in flight to a bridge are bounded in bytes") {
  Config config = quiet();
  config.limits.outbox_bytes = 10'000;
  Fixture fixture(config);
  Origin origin;
  origin.bridge = true;
  Client& bridge = fixture.open(origin);
  bridge.send(v5("$bridge/west", 100));
  bridge.drain();
  bridge.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 20; ++i) publisher.publish("t", std::string(5'000, 'x'), 1);
  const Outgoing& queue = fixture.state().find_session("$bridge/west")->outgoing;
  CHECK(queue.inflight_count() == 8);
  bridge.acknowledge(bridge.take<mqtt::Publish>());
  CHECK(queue.inflight_count() == 8);
  CHECK(queue.queued_count() == 11);
}

TEST_CASE("half of the packet ids stay free, so that the next one is found at once") {
  Config config = quiet();
  config.limits.max_inflight = 65'535;
  Fixture fixture(config);
  fixture.join(v5("c", 100)).subscribe("t", 1);
  fixture.join(v5("c", 100)).lose();
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {  // Each batch ends with a check of the whole State.
    for (int i = 0; i < 33'000; ++i) publisher.send(message("t", "x", 1, 1));
  });
  fixture.join(v5("c", 100));
  fixture.advance(0ms);
  CHECK(fixture.state().find_session("c")->outgoing.inflight_count() == 32'768);
}

TEST_CASE("a sink gets the window that it states, up to 32,768 messages of 100 bytes") {
  Fixture fixture;
  const auto join = [&fixture](std::uint32_t window) -> Client& {
    mqtt::Connect connect = v5("$sink/a", 100);
    connect.properties.add_user(mqtt::kIdentityProperty, "1");
    if (window > 0) connect.properties.add(mqtt::PropertyId::receive_maximum, window);
    Client& sink = fixture.join_trusted(std::move(connect));
    fixture.advance(0ms);
    return sink;
  };
  Client& first = join(0);
  first.subscribe("#", 1);
  first.lose();
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {
    for (int i = 0; i < 33'000; ++i)
      publisher.send(message(std::string(100, 't'), std::string(100, 'x'), 1, 1));
  });
  const Outgoing& queue = fixture.state().find_session("$sink/a")->outgoing;
  join(0).lose();
  CHECK(queue.inflight_count() == 1'000);
  join(1'500).lose();
  CHECK(queue.inflight_count() == 1'500);
  join(65'535);
  CHECK(queue.inflight_count() == 32'768);
}

TEST_CASE("the messages in flight to a sink fit its outbox, and follow the committed PUBACKs") {
  Config config = quiet();
  config.limits.outbox_bytes = 50'000;
  Fixture fixture(config);
  Client& sink =
      fixture.join_trusted(with(v5("$sink/a", 100), mqtt::PropertyId::receive_maximum, 1'000U));
  sink.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {  // Each counts as 1,000 bytes.
    for (int i = 0; i < 300; ++i) publisher.send(message("t", std::string(912, 'x'), 1, 1));
  });
  CHECK(sink.drain().size() == 200);
  fixture.holds_commits = true;
  sink.send(ack(mqtt::PacketType::puback, 1));
  CHECK(sink.drain().empty());
  fixture.commit();
  CHECK(sink.drain().size() == 1);
}

TEST_CASE("a large window is sent in pages, others' messages in between") {
  Config config = quiet();
  config.limits.max_inflight = 2'000;
  Fixture fixture(config);
  fixture.join(v5("c", 100)).subscribe("t", 1);
  fixture.join(v5("c", 100)).lose();
  Client& other = fixture.join(v5("o"));
  other.subscribe("o", 1);
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {
    for (int i = 0; i < 3'000; ++i) publisher.send(message("t", std::to_string(i), 1, 1));
  });
  publisher.drain();
  const auto goes_on = [&fixture] {
    fixture.batch([&fixture] { fixture.primary().tick(fixture.now); });
  };
  for (const bool dup : {false, true}) {
    Client& client = fixture.join(with(v5("c", 100), PropertyId::receive_maximum, 1'500U));
    std::vector<mqtt::Packet> got = client.drain();
    CHECK(got.size() < 200);
    CHECK(publisher.publish("o", "x", 1) == ReasonCode::success);
    CHECK_FALSE(other.next_acknowledged().empty());
    goes_on();
    CHECK(client.drain().size() < 1'400);
    fixture.advance(0ms);
    const Outgoing& outgoing = fixture.state().find_session("c")->outgoing;
    CHECK(outgoing.inflight_count() == 1'500);
    CHECK(describe(got.back()) == "t 99 q1 #100" + std::string(dup ? " dup" : ""));
    client.lose();
  }
}

TEST_CASE("a backlog is sent, and sent again, only as far as it fits into the outbox") {
  Config config = quiet();
  config.limits.max_inflight = 2'000;
  config.limits.outbox_bytes = 150'000;
  struct Case {
    bool was_in_flight;
    std::size_t size;
    std::size_t sent;
  };
  for (const Case test_case : {Case{false, 1'000, 150}, {true, 1'000, 150}, {false, 10'000, 100}}) {
    Fixture fixture(config);
    Client& first = fixture.join(v5("c", 100));
    first.subscribe("t", 1);
    if (!test_case.was_in_flight) first.lose();
    Client& publisher = fixture.join(v5("p"));
    const std::string payload(test_case.size - 1, 'x');  // The topic counts, too.
    fixture.batch([&] {
      for (int i = 0; i < 300; ++i) publisher.send(message("t", payload, 1, 1));
    });
    if (test_case.was_in_flight) first.lose();
    Client& client = fixture.join(v5("c", 100));
    fixture.advance(0ms);
    const std::vector<mqtt::Packet> got = client.drain();
    REQUIRE(got.size() == test_case.sent);
    client.acknowledge(std::get<mqtt::Publish>(got.front()));
    CHECK(client.drain().size() == 1);
  }
}

TEST_CASE("what comes while a large window is sent stays behind it, and acknowledgements count") {
  Config config = quiet();
  config.limits.max_inflight = 500;
  Fixture fixture(config);
  fixture.join(v5("c", 100)).subscribe("t", 1);
  fixture.join(v5("c", 100)).lose();
  Client& publisher = fixture.join(v5("p"));
  const auto publish = [&](int from, int to) {
    fixture.batch([&] {
      for (int i = from; i < to; ++i) publisher.send(message("t", std::to_string(i), 1, 1));
    });
  };
  publish(0, 1'000);
  Client& client = fixture.join(v5("c", 100));
  publish(1'000, 1'100);
  int next = 0;
  while (next < 1'100) {
    std::vector<mqtt::Packet> got = client.drain();
    REQUIRE_FALSE(got.empty());
    CHECK(fixture.state().find_session("c")->outgoing.inflight_count() <= 500);
    for (const mqtt::Packet& packet : got) {
      const auto& publish_packet = std::get<mqtt::Publish>(packet);
      CHECK(publish_packet.payload == std::to_string(next++));
      client.acknowledge(publish_packet);
    }
    fixture.advance(0ms);
  }
  CHECK(fixture.state().find_session("c")->outgoing.size() == 0);
}

TEST_CASE("a message without the right to be read is not delivered, and that is counted") {
  auto acl = Acl::parse("topic write #\ntopic read open/#\n");
  REQUIRE(acl);
  Fixture fixture(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)});
  Client& client = fixture.join(v5("c"));
  client.subscribe("#");
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("secret", "x");
  publisher.publish("open/x", "x");
  CHECK(client.all() == Lines{"open/x x"});
  CHECK(fixture.drops(DropReason::not_authorized) == 1);
}

TEST_CASE("a message that no packet can hold with a topic is dropped") {
  Connection client;
  Message message;
  message.payload.assign(mqtt::kPacketSizeMax - 20, 'x');
  CHECK(fits(client, message, mqtt::QoS::at_most_once, {}));
  message.topic.assign(20, 't');
  CHECK_FALSE(fits(client, message, mqtt::QoS::at_most_once, {}));
}
