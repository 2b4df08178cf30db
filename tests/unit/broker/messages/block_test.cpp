#include "broker/messages/block.hpp"

#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/recorded.hpp"

using namespace tandemq;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

namespace {

Config full_at(std::uint32_t count, QueueFull policy) {
  Config config = quiet();
  config.limits.max_queued_messages = count;
  config.queue_full.usual = policy;
  return config;
}

// A durable subscriber of "t" that is away.
void sleeper(Fixture& fixture) {
  Client& client = fixture.join(v5("s", 1'000));
  client.subscribe("t", 1);
  client.lose();
}

}  // namespace

TEST_CASE("reject: 5.0 is told 0x97 and nobody gets the message") {
  Fixture fixture(full_at(1, QueueFull::reject));
  sleeper(fixture);
  Client& other = fixture.join(v5("o"));
  other.subscribe("t");
  Client& publisher = fixture.join(v5("p"));
  CHECK(publisher.publish("t", "1", 1) == ReasonCode::success);
  CHECK(publisher.publish("t", "2", 1) == ReasonCode::quota_exceeded);
  CHECK(publisher.publish("t", "3", 2) == ReasonCode::quota_exceeded);
  CHECK(other.all() == Lines{"t 1"});
  CHECK(fixture.drops(DropReason::queue_full) == 2);
}

TEST_CASE("by default a full queue of a client that is away costs only that client messages") {
  Config config = quiet();
  config.limits.max_queued_messages = 2;
  Fixture fixture(config);
  sleeper(fixture);
  Client& other = fixture.join(v5("o"));
  other.subscribe("t");
  for (Client* publisher : {&fixture.join(v311("p3")), &fixture.join(v5("p5"))})
    for (int i = 1; i <= 3; ++i)
      CHECK(publisher->publish("t", std::to_string(i), 1) == ReasonCode::success);
  CHECK(other.all() == Lines{"t 1", "t 2", "t 3", "t 1", "t 2", "t 3"});
  CHECK(fixture.drops(DropReason::queue_full) == 4);
  CHECK(recorded(fixture, timeline::Kind::dropped).back().subject == "s");
  CHECK(fixture.join(v5("s", 1'000)).all() == Lines{"t 2 q1 #1", "t 3 q1 #2"});
}

TEST_CASE("the topic says what becomes of its messages in a full queue; a reload changes it") {
  Config config = full_at(1, QueueFull::drop_oldest);
  config.queue_full.rules = {{QueueFull::reject, "t"}, {QueueFull::drop_newest, "#"}};
  Fixture fixture(config);
  Client& receiver = fixture.join(v5("s", 1'000));
  receiver.subscribe("#", 1);
  receiver.lose();
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("a", "1", 1);
  CHECK(publisher.publish("t", "2", 1) == ReasonCode::quota_exceeded);
  CHECK(publisher.publish("a", "3", 1) == ReasonCode::success);
  CHECK(fixture.state().find_session("s")->outgoing[0].message()->payload == "1");
  config.queue_full.rules.clear();
  fixture.batch([&] {
    fixture.primary().broker().reload(config, fixture.context().policy.access, fixture.now,
                                      fixture.primary().effects());
  });
  CHECK(publisher.publish("t", "4", 1) == ReasonCode::success);
  CHECK(fixture.join(v5("s", 1'000)).all() == Lines{"t 4 q1 #1"});
}

TEST_CASE("reject and block: the messages of a 3.1.1 publisher wait for room and stay in order") {
  for (const QueueFull policy : {QueueFull::reject, QueueFull::block}) {
    Fixture fixture(full_at(1, policy));
    sleeper(fixture);
    Client& publisher = fixture.join(v311("p"));
    publisher.publish("t", "1", 1);
    publisher.send(message("t", "2", 1, 2));
    publisher.send(message("t", "3", 1, 3));
    CHECK(publisher.next().empty());
    Client& reader = fixture.join(v5("s", 1'000));
    CHECK(publisher.all() == Lines{"PUBACK #2", "PUBACK #3"});
    CHECK(reader.all() == Lines{"t 1 q1 #1", "t 2 q1 #2", "t 3 q1 #3"});
    CHECK(fixture.drops(DropReason::queue_full) == 0);
  }
}

TEST_CASE("block: a message is counted once, however often it is tried") {
  Fixture fixture(full_at(1, QueueFull::block));
  sleeper(fixture);
  fixture.join(with(v5("small"), mqtt::PropertyId::maximum_packet_size, 40U)).subscribe("t", 0);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", std::string(60, 'x'), 1, 2));
  CHECK(publisher.next().empty());
  fixture.join(v5("s", 1'000)).all();
  CHECK(publisher.all() == Lines{"PUBACK #2"});
  CHECK(fixture.context().telemetry.counters.messages_received[1] == 2);
  CHECK(fixture.drops(DropReason::packet_too_large) == 1);
}

TEST_CASE("block: a publisher that has waited limits.block_timeout_ms is closed") {
  Fixture fixture(full_at(1, QueueFull::block));
  sleeper(fixture);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  fixture.advance(29'999ms);
  CHECK_FALSE(publisher.closed());
  fixture.advance(1ms);
  CHECK(publisher.next() == "closed");
}

TEST_CASE("block: a publisher that gets on, however slowly, is not closed") {
  Fixture fixture(full_at(1, QueueFull::block));
  Client& slow = fixture.join(with(v5("s", 1'000), mqtt::PropertyId::receive_maximum, 1U));
  slow.subscribe("t", 1);
  Client& publisher = fixture.join(v311("p"));
  for (std::uint16_t id = 1; id <= 6; ++id) publisher.send(message("t", std::to_string(id), 1, id));
  CHECK(publisher.all() == Lines{"PUBACK #1", "PUBACK #2"});
  for (int i = 3; i <= 6; ++i) {
    fixture.advance(20s);
    CHECK(slow.next_acknowledged().substr(0, 3) == "t " + std::to_string(i - 2));
    CHECK(publisher.next() == "PUBACK #" + std::to_string(i));
  }
  CHECK(publisher.is_read());
  CHECK(fixture.context().telemetry.counters.publishers_blocked == 1);
}

TEST_CASE("block: all that a waiting publisher sends besides messages is served") {
  Fixture fixture(full_at(1, QueueFull::block));
  sleeper(fixture);
  Client& publisher = fixture.join(v311("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  publisher.send(mqtt::Ping{});
  CHECK(publisher.all() == Lines{"PINGRESP"});
  CHECK(publisher.subscribe("u", 1) == ReasonCode::granted_qos1);
  fixture.join(v5("q")).publish("u", "x", 1);
  CHECK(publisher.next_acknowledged() == "u x q1 #1");
  CHECK(fixture.state().inflight_count() == 0);
  publisher.unsubscribe("u");
}

TEST_CASE("block: a publisher whose own queue is full makes room by its acknowledgements") {
  Config config = full_at(2, QueueFull::block);
  config.limits.max_inflight = 1;
  Fixture fixture(config);
  Client& before = fixture.join(v311("gateway", false));
  before.subscribe("t", 1);
  before.lose();
  Client& other = fixture.join(v5("o"));
  for (int i = 1; i <= 2; ++i) other.publish("t", std::to_string(i), 1);
  Client& gateway = fixture.join(v311("gateway", false));
  for (std::uint16_t id = 1; id <= 3; ++id)
    gateway.send(message("t", std::to_string(id + 2), 1, id));
  CHECK(gateway.next() == "t 1 q1 #1");
  CHECK(gateway.next() == "PUBACK #1");
  CHECK(gateway.next().empty());
  for (std::uint16_t id = 1; id <= 5; ++id) gateway.send(ack(mqtt::PacketType::puback, id));
  CHECK(gateway.all() ==
        Lines{"t 2 q1 #2", "PUBACK #2", "t 3 q1 #3", "PUBACK #3", "t 4 q1 #4", "t 5 q1 #5"});
  CHECK(fixture.context().backpressure.blocked.empty());
}

TEST_CASE("[MQTT-3.14.4-3] block: the DISCONNECT of a waiting publisher forbids its will") {
  Fixture fixture(full_at(1, QueueFull::block));
  sleeper(fixture);
  Client& watcher = fixture.join(v5("w"));
  watcher.subscribe("will");
  Client& publisher = fixture.join(with_will(v311("p"), will("will", "lost")));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  publisher.send(message("t", "3"));
  publisher.disconnect();
  CHECK(publisher.closed());
  fixture.advance(60s);
  CHECK(watcher.next().empty());
  // QoS 0 was not acknowledged by anything: the loss is counted here.
  CHECK(fixture.drops(DropReason::queue_full) == 1);
}

TEST_CASE("[MQTT-4.3.3-11] block: a PUBREL does not overtake its PUBLISH, and others do not wait") {
  Fixture fixture(full_at(2, QueueFull::block));
  sleeper(fixture);
  Client& publisher = fixture.join(v311("p"));
  publisher.send(message("t", "1", 2, 1));
  publisher.send(message("t", "2", 1, 2));
  CHECK(publisher.all() == Lines{"PUBREC #1", "PUBACK #2"});
  publisher.send(message("t", "3", 2, 3));
  publisher.send(ack(mqtt::PacketType::pubrel, 3));
  publisher.send(ack(mqtt::PacketType::pubrel, 1));
  CHECK(publisher.all() == Lines{"PUBCOMP #1"});
  fixture.join(v5("s", 1'000));
  CHECK(publisher.all() == Lines{"PUBREC #3", "PUBCOMP #3"});
  CHECK(fixture.state().find_session("p")->incoming.empty());
}

TEST_CASE("block: a publisher is not read any more when much is parked, and then needs no ping") {
  Fixture fixture(full_at(1, QueueFull::block));
  sleeper(fixture);
  mqtt::Connect packet = v311("p");
  packet.keep_alive_s = 5;
  Client& publisher = fixture.join(std::move(packet));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", std::string(100'000, 'x'), 1, 2));
  CHECK(publisher.is_read());
  publisher.send(message("t", std::string(70'000, 'x'), 1, 3));
  CHECK_FALSE(publisher.is_read());
  fixture.advance(20s);
  CHECK_FALSE(publisher.closed());
  fixture.join(v5("s", 1'000));
  CHECK(publisher.all() == Lines{"PUBACK #2", "PUBACK #3"});
  CHECK(publisher.is_read());
  fixture.advance(8s);
  CHECK(publisher.closed());
}

TEST_CASE("[MQTT-3.1.2-22] block: the keep alive of a publisher that is read goes on") {
  Fixture fixture(full_at(1, QueueFull::block));
  sleeper(fixture);
  mqtt::Connect packet = v311("p");
  packet.keep_alive_s = 5;
  Client& publisher = fixture.join(std::move(packet));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  fixture.advance(7s);
  publisher.send(mqtt::Ping{});
  fixture.advance(7s);
  CHECK_FALSE(publisher.closed());
  fixture.advance(1s);
  CHECK(publisher.closed());
}

TEST_CASE("block: the receiver's UNSUBSCRIBE or end lets the publisher go on") {
  for (const bool ends : {false, true}) {
    Fixture fixture(full_at(1, QueueFull::block));
    Client& receiver = fixture.join(with(v5("s", 10), mqtt::PropertyId::receive_maximum, 1U));
    receiver.subscribe("t", 1);
    Client& publisher = fixture.join(v5("p"));
    publisher.publish("t", "1", 1);
    publisher.publish("t", "2", 1);
    publisher.send(message("t", "3", 1, 3));
    CHECK(publisher.next().empty());
    if (ends)
      receiver.send(with(mqtt::Disconnect{}, mqtt::PropertyId::session_expiry_interval, 0U));
    if (!ends) receiver.send(mqtt::Unsubscribe{2, {}, {"t"}});
    CHECK(publisher.next() == "PUBACK #3 0x10");
  }
}

TEST_CASE("drop_oldest makes room, and the dropped is counted") {
  Fixture fixture(full_at(2, QueueFull::drop_oldest));
  sleeper(fixture);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 1; i <= 3; ++i)
    CHECK(publisher.publish("t", std::to_string(i), 1) == ReasonCode::success);
  CHECK(fixture.join(v5("s", 1'000)).all() == Lines{"t 2 q1 #1", "t 3 q1 #2"});
  CHECK(fixture.drops(DropReason::queue_full) == 1);
}

TEST_CASE("drop_newest delivers where there is room, counts the rest, and holds up no publisher") {
  Fixture fixture(full_at(1, QueueFull::drop_newest));
  sleeper(fixture);
  Client& other = fixture.join(v5("o"));
  other.subscribe("t");
  CHECK(fixture.join(v5("p")).publish("t", "1", 1) == ReasonCode::success);
  CHECK(fixture.join(v5("p")).publish("t", "2", 1) == ReasonCode::success);
  CHECK(fixture.join(v311("p")).publish("t", "3", 2) == ReasonCode::success);
  CHECK(other.all() == Lines{"t 1", "t 2", "t 3"});
  CHECK(fixture.join(v5("s", 1'000)).all() == Lines{"t 1 q1 #1"});
  CHECK(fixture.drops(DropReason::queue_full) == 2);
  CHECK(recorded(fixture, timeline::Kind::dropped).back().subject == "s");
}

TEST_CASE("a queue is full by bytes, too, and expired messages make room first") {
  Config config = full_at(100, QueueFull::reject);
  config.limits.max_queued_bytes = 50;
  Fixture fixture(config);
  sleeper(fixture);
  Client& publisher = fixture.join(v5("p"));
  const auto dies =
      with(message("t", std::string(40, 'x'), 1), mqtt::PropertyId::message_expiry_interval, 5U);
  CHECK(publisher.publish(dies) == ReasonCode::success);
  CHECK(publisher.publish("t", std::string(40, 'y'), 1) == ReasonCode::quota_exceeded);
  fixture.advance(6s);
  CHECK(publisher.publish("t", std::string(40, 'y'), 1) == ReasonCode::success);
  CHECK(fixture.drops(DropReason::expired) == 1);
}

TEST_CASE("a publisher that is lost while it waits is forgotten") {
  Fixture fixture(full_at(1, QueueFull::block));
  sleeper(fixture);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  publisher.lose();
  CHECK(fixture.context().backpressure.blocked.empty());
  CHECK(fixture.join(v5("s", 1'000)).all() == Lines{"t 1 q1 #1"});
}
