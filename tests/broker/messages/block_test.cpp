#include "broker/messages/block.hpp"

#include "tests/broker/lab.hpp"
#include "tests/broker/recorded.hpp"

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
void sleeper(Lab& lab) {
  Client& client = lab.join(v5("s", 1'000));
  client.subscribe("t", 1);
  client.lose();
}

}  // namespace

TEST_CASE("reject: 5.0 is told 0x97 and nobody gets the message") {
  Lab lab(full_at(1, QueueFull::reject));
  sleeper(lab);
  Client& other = lab.join(v5("o"));
  other.subscribe("t");
  Client& publisher = lab.join(v5("p"));
  CHECK(publisher.publish("t", "1", 1) == ReasonCode::success);
  CHECK(publisher.publish("t", "2", 1) == ReasonCode::quota_exceeded);
  CHECK(publisher.publish("t", "3", 2) == ReasonCode::quota_exceeded);
  CHECK(other.all() == Lines{"t 1"});
  CHECK(lab.drops(DropReason::queue_full) == 2);
}

TEST_CASE("by default a full queue of a client that is away costs only that client messages") {
  Config config = quiet();
  config.limits.max_queued_messages = 2;
  Lab lab(config);
  sleeper(lab);
  Client& other = lab.join(v5("o"));
  other.subscribe("t");
  for (Client* publisher : {&lab.join(v311("p3")), &lab.join(v5("p5"))})
    for (int i = 1; i <= 3; ++i)
      CHECK(publisher->publish("t", std::to_string(i), 1) == ReasonCode::success);
  CHECK(other.all() == Lines{"t 1", "t 2", "t 3", "t 1", "t 2", "t 3"});
  CHECK(lab.drops(DropReason::queue_full) == 4);
  CHECK(recorded(lab, timeline::Kind::dropped).back().subject == "s");
  CHECK(lab.join(v5("s", 1'000)).all() == Lines{"t 2 q1 #1", "t 3 q1 #2"});
}

TEST_CASE("the topic says what becomes of its messages in a full queue; a reload changes it") {
  Config config = full_at(1, QueueFull::drop_oldest);
  config.queue_full.rules = {{QueueFull::reject, "t"}, {QueueFull::drop_newest, "#"}};
  Lab lab(config);
  Client& receiver = lab.join(v5("s", 1'000));
  receiver.subscribe("#", 1);
  receiver.lose();
  Client& publisher = lab.join(v5("p"));
  publisher.publish("a", "1", 1);
  CHECK(publisher.publish("t", "2", 1) == ReasonCode::quota_exceeded);
  CHECK(publisher.publish("a", "3", 1) == ReasonCode::success);
  CHECK(lab.state().find_session("s")->outgoing[0].message()->payload == "1");
  config.queue_full.rules.clear();
  lab.batch([&] {
    lab.primary().broker().reload(config, lab.context().policy.access, lab.now,
                                  lab.primary().effects());
  });
  CHECK(publisher.publish("t", "4", 1) == ReasonCode::success);
  CHECK(lab.join(v5("s", 1'000)).all() == Lines{"t 4 q1 #1"});
}

TEST_CASE("reject and block: the messages of a 3.1.1 publisher wait for room and stay in order") {
  for (const QueueFull policy : {QueueFull::reject, QueueFull::block}) {
    Lab lab(full_at(1, policy));
    sleeper(lab);
    Client& publisher = lab.join(v311("p"));
    publisher.publish("t", "1", 1);
    publisher.send(message("t", "2", 1, 2));
    publisher.send(message("t", "3", 1, 3));
    CHECK(publisher.next().empty());
    Client& reader = lab.join(v5("s", 1'000));
    CHECK(publisher.all() == Lines{"PUBACK #2", "PUBACK #3"});
    CHECK(reader.all() == Lines{"t 1 q1 #1", "t 2 q1 #2", "t 3 q1 #3"});
    CHECK(lab.drops(DropReason::queue_full) == 0);
  }
}

TEST_CASE("block: a message is counted once, however often it is tried") {
  Lab lab(full_at(1, QueueFull::block));
  sleeper(lab);
  lab.join(with(v5("small"), mqtt::PropertyId::maximum_packet_size, 40U)).subscribe("t", 0);
  Client& publisher = lab.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", std::string(60, 'x'), 1, 2));
  CHECK(publisher.next().empty());
  lab.join(v5("s", 1'000)).all();
  CHECK(publisher.all() == Lines{"PUBACK #2"});
  CHECK(lab.context().telemetry.counters.messages_received[1] == 2);
  CHECK(lab.drops(DropReason::packet_too_large) == 1);
}

TEST_CASE("block: a publisher that has waited limits.block_timeout_ms is closed") {
  Lab lab(full_at(1, QueueFull::block));
  sleeper(lab);
  Client& publisher = lab.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  lab.advance(29'999ms);
  CHECK_FALSE(publisher.closed());
  lab.advance(1ms);
  CHECK(publisher.next() == "closed");
}

TEST_CASE("block: a publisher that gets on, however slowly, is not closed") {
  Lab lab(full_at(1, QueueFull::block));
  Client& slow = lab.join(with(v5("s", 1'000), mqtt::PropertyId::receive_maximum, 1U));
  slow.subscribe("t", 1);
  Client& publisher = lab.join(v311("p"));
  for (std::uint16_t id = 1; id <= 6; ++id) publisher.send(message("t", std::to_string(id), 1, id));
  CHECK(publisher.all() == Lines{"PUBACK #1", "PUBACK #2"});
  for (int i = 3; i <= 6; ++i) {
    lab.advance(20s);
    CHECK(slow.next_acknowledged().substr(0, 3) == "t " + std::to_string(i - 2));
    CHECK(publisher.next() == "PUBACK #" + std::to_string(i));
  }
  CHECK(publisher.is_read());
  CHECK(lab.context().telemetry.counters.publishers_blocked == 1);
}

TEST_CASE("block: all that a waiting publisher sends besides messages is served") {
  Lab lab(full_at(1, QueueFull::block));
  sleeper(lab);
  Client& publisher = lab.join(v311("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  publisher.send(mqtt::Ping{});
  CHECK(publisher.all() == Lines{"PINGRESP"});
  CHECK(publisher.subscribe("u", 1) == ReasonCode::granted_qos1);
  lab.join(v5("q")).publish("u", "x", 1);
  CHECK(publisher.next_acknowledged() == "u x q1 #1");
  CHECK(lab.state().inflight_count() == 0);
  publisher.unsubscribe("u");
}

TEST_CASE("block: a publisher whose own queue is full makes room by its acknowledgements") {
  Config config = full_at(2, QueueFull::block);
  config.limits.max_inflight = 1;
  Lab lab(config);
  Client& before = lab.join(v311("gateway", false));
  before.subscribe("t", 1);
  before.lose();
  Client& other = lab.join(v5("o"));
  for (int i = 1; i <= 2; ++i) other.publish("t", std::to_string(i), 1);
  Client& gateway = lab.join(v311("gateway", false));
  for (std::uint16_t id = 1; id <= 3; ++id)
    gateway.send(message("t", std::to_string(id + 2), 1, id));
  CHECK(gateway.next() == "t 1 q1 #1");
  CHECK(gateway.next() == "PUBACK #1");
  CHECK(gateway.next().empty());
  for (std::uint16_t id = 1; id <= 5; ++id) gateway.send(ack(mqtt::PacketType::puback, id));
  CHECK(gateway.all() ==
        Lines{"t 2 q1 #2", "PUBACK #2", "t 3 q1 #3", "PUBACK #3", "t 4 q1 #4", "t 5 q1 #5"});
  CHECK(lab.context().backpressure.blocked.empty());
}

TEST_CASE("[MQTT-3.14.4-3] block: the DISCONNECT of a waiting publisher forbids its will") {
  Lab lab(full_at(1, QueueFull::block));
  sleeper(lab);
  Client& watcher = lab.join(v5("w"));
  watcher.subscribe("will");
  Client& publisher = lab.join(with_will(v311("p"), will("will", "lost")));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  publisher.send(message("t", "3"));
  publisher.disconnect();
  CHECK(publisher.closed());
  lab.advance(60s);
  CHECK(watcher.next().empty());
  // QoS 0 was not acknowledged by anything: the loss is counted here.
  CHECK(lab.drops(DropReason::queue_full) == 1);
}

TEST_CASE("[MQTT-4.3.3-11] block: a PUBREL does not overtake its PUBLISH, and others do not wait") {
  Lab lab(full_at(2, QueueFull::block));
  sleeper(lab);
  Client& publisher = lab.join(v311("p"));
  publisher.send(message("t", "1", 2, 1));
  publisher.send(message("t", "2", 1, 2));
  CHECK(publisher.all() == Lines{"PUBREC #1", "PUBACK #2"});
  publisher.send(message("t", "3", 2, 3));
  publisher.send(ack(mqtt::PacketType::pubrel, 3));
  publisher.send(ack(mqtt::PacketType::pubrel, 1));
  CHECK(publisher.all() == Lines{"PUBCOMP #1"});
  lab.join(v5("s", 1'000));
  CHECK(publisher.all() == Lines{"PUBREC #3", "PUBCOMP #3"});
  CHECK(lab.state().find_session("p")->incoming.empty());
}

TEST_CASE("block: a publisher is not read any more when much is parked, and then needs no ping") {
  Lab lab(full_at(1, QueueFull::block));
  sleeper(lab);
  mqtt::Connect packet = v311("p");
  packet.keep_alive_s = 5;
  Client& publisher = lab.join(std::move(packet));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", std::string(100'000, 'x'), 1, 2));
  CHECK(publisher.is_read());
  publisher.send(message("t", std::string(70'000, 'x'), 1, 3));
  CHECK_FALSE(publisher.is_read());
  lab.advance(20s);
  CHECK_FALSE(publisher.closed());
  lab.join(v5("s", 1'000));
  CHECK(publisher.all() == Lines{"PUBACK #2", "PUBACK #3"});
  CHECK(publisher.is_read());
  lab.advance(8s);
  CHECK(publisher.closed());
}

TEST_CASE("[MQTT-3.1.2-22] block: the keep alive of a publisher that is read goes on") {
  Lab lab(full_at(1, QueueFull::block));
  sleeper(lab);
  mqtt::Connect packet = v311("p");
  packet.keep_alive_s = 5;
  Client& publisher = lab.join(std::move(packet));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  lab.advance(7s);
  publisher.send(mqtt::Ping{});
  lab.advance(7s);
  CHECK_FALSE(publisher.closed());
  lab.advance(1s);
  CHECK(publisher.closed());
}

TEST_CASE("block: the receiver's UNSUBSCRIBE or end lets the publisher go on") {
  for (const bool ends : {false, true}) {
    Lab lab(full_at(1, QueueFull::block));
    Client& receiver = lab.join(with(v5("s", 10), mqtt::PropertyId::receive_maximum, 1U));
    receiver.subscribe("t", 1);
    Client& publisher = lab.join(v5("p"));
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
  Lab lab(full_at(2, QueueFull::drop_oldest));
  sleeper(lab);
  Client& publisher = lab.join(v5("p"));
  for (int i = 1; i <= 3; ++i)
    CHECK(publisher.publish("t", std::to_string(i), 1) == ReasonCode::success);
  CHECK(lab.join(v5("s", 1'000)).all() == Lines{"t 2 q1 #1", "t 3 q1 #2"});
  CHECK(lab.drops(DropReason::queue_full) == 1);
}

TEST_CASE("drop_newest delivers where there is room, counts the rest, and holds up no publisher") {
  Lab lab(full_at(1, QueueFull::drop_newest));
  sleeper(lab);
  Client& other = lab.join(v5("o"));
  other.subscribe("t");
  CHECK(lab.join(v5("p")).publish("t", "1", 1) == ReasonCode::success);
  CHECK(lab.join(v5("p")).publish("t", "2", 1) == ReasonCode::success);
  CHECK(lab.join(v311("p")).publish("t", "3", 2) == ReasonCode::success);
  CHECK(other.all() == Lines{"t 1", "t 2", "t 3"});
  CHECK(lab.join(v5("s", 1'000)).all() == Lines{"t 1 q1 #1"});
  CHECK(lab.drops(DropReason::queue_full) == 2);
  CHECK(recorded(lab, timeline::Kind::dropped).back().subject == "s");
}

TEST_CASE("a queue is full by bytes, too, and expired messages make room first") {
  Config config = full_at(100, QueueFull::reject);
  config.limits.max_queued_bytes = 50;
  Lab lab(config);
  sleeper(lab);
  Client& publisher = lab.join(v5("p"));
  const auto dies =
      with(message("t", std::string(40, 'x'), 1), mqtt::PropertyId::message_expiry_interval, 5U);
  CHECK(publisher.publish(dies) == ReasonCode::success);
  CHECK(publisher.publish("t", std::string(40, 'y'), 1) == ReasonCode::quota_exceeded);
  lab.advance(6s);
  CHECK(publisher.publish("t", std::string(40, 'y'), 1) == ReasonCode::success);
  CHECK(lab.drops(DropReason::expired) == 1);
}

TEST_CASE("a publisher that is lost while it waits is forgotten") {
  Lab lab(full_at(1, QueueFull::block));
  sleeper(lab);
  Client& publisher = lab.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 2));
  publisher.lose();
  CHECK(lab.context().backpressure.blocked.empty());
  CHECK(lab.join(v5("s", 1'000)).all() == Lines{"t 1 q1 #1"});
}
