#include "broker/bridging/site.hpp"

#include "broker/operate.hpp"
#include "mqtt/topic/name.hpp"
#include "mqtt/via.hpp"
#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::ReasonCode;

namespace {

// The bridge of another site.
Client& join_bridge(Fixture& fixture, std::string_view name) {
  mqtt::Connect connect = v5(name, 1'000);
  connect.properties.add_user(mqtt::kBridgeProperty, "1");
  return fixture.join_trusted(std::move(connect));
}

mqtt::Publish from_far(std::string_view payload, int qos, std::string_view via = "5 1 far") {
  mqtt::Publish packet = message("t", payload, qos);
  packet.properties.add_user(mqtt::kViaProperty, via);
  return packet;
}

std::vector<std::string> payloads(Client& client) {
  std::vector<std::string> all;
  for (std::string received = client.next_acknowledged(); !received.empty();
       received = client.next_acknowledged())
    all.push_back(std::move(received));
  return all;
}

std::string last_via(const mqtt::Publish& packet) {
  const mqtt::Property& last = packet.properties.list().back();
  return last.text == mqtt::kViaProperty ? last.value : std::string();
}

// Stores a retained message without any check.
void plant_retained(Fixture& fixture, const std::string& topic, const std::string& payload,
                    const std::string& publisher = "", const std::string& via = "") {
  auto planted = std::make_shared<Message>();
  planted->id = fixture.state().next_message_id();
  planted->qos = mqtt::QoS::at_least_once;
  planted->published_at = fixture.now;
  planted->topic = topic;
  planted->payload = payload;
  planted->publisher = publisher;
  if (!via.empty()) planted->via = std::make_shared<const std::string>(via);
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  step.apply(MessageStored{planted});
  step.apply(RetainedSet{planted->id});
  fixture.settle();
}

}  // namespace

TEST_CASE("a message that comes by two paths is taken once, also after a restart") {
  Fixture fixture;
  Client& reader = fixture.join(v5("reader", 1'000));
  reader.subscribe("t", 2);
  Client& first = join_bridge(fixture, "one");
  Client& second = join_bridge(fixture, "two");
  for (int qos = 0; qos < 3; ++qos) {
    const std::string via = "5 " + std::to_string(qos) + " far";
    CHECK(first.publish(from_far("x", qos, via)) == ReasonCode::success);
    CHECK(second.publish(from_far("x", qos, via + " near")) == ReasonCode::success);
    CHECK(payloads(reader).size() == 1);
  }
  CHECK(fixture.context().telemetry.counters.messages_repeated == 3);
  fixture.restart();
  Client& again = fixture.join(v5("reader", 1'000));
  Client& later = join_bridge(fixture, "two");
  later.publish(from_far("x", 1, "5 1 far"));
  later.publish(from_far("x", 2, "5 2 far"));
  CHECK(payloads(again).empty());
  later.publish(from_far("x", 2, "5 3 far"));
  CHECK(payloads(again).size() == 1);
}

TEST_CASE("a message that comes back to its site is not taken") {
  Fixture fixture;
  Client& bridge = join_bridge(fixture, "one");
  bridge.subscribe("t", 1);
  Client& reader = fixture.join(v5("reader"));
  reader.subscribe("t", 1);
  fixture.join(v5("device")).publish("t", "x", 1);
  auto sent = bridge.take<mqtt::Publish>();
  bridge.acknowledge(sent);
  CHECK(mqtt::parse_via(last_via(sent)));
  CHECK(payloads(reader).size() == 1);
  sent.dup = false;
  CHECK(join_bridge(fixture, "two").publish(sent) == ReasonCode::success);
  CHECK(payloads(reader).empty());
}

TEST_CASE("a site passes a message on with its identity and its own name") {
  Fixture fixture;
  Client& next = join_bridge(fixture, "next");
  next.subscribe("t", 1);
  Client& reader = fixture.join(v5("reader"));
  reader.subscribe("t", 1);
  join_bridge(fixture, "one").publish(from_far("x", 1));
  CHECK(last_via(next.take<mqtt::Publish>()).starts_with("5 1 far "));
  CHECK(reader.take<mqtt::Publish>().properties.empty());  // It pays nothing.
}

TEST_CASE("QoS 0 has one identity for all bridges, and another one each time") {
  Fixture fixture;
  Client& left = join_bridge(fixture, "one");
  Client& right = join_bridge(fixture, "two");
  left.subscribe("t");
  right.subscribe("t");
  Client& device = fixture.join(v5("device"));
  device.publish("t", "x");
  device.publish("t", "x");
  const std::string first = last_via(left.take<mqtt::Publish>());
  CHECK(first == last_via(right.take<mqtt::Publish>()));
  CHECK(first != last_via(left.take<mqtt::Publish>()));
}

TEST_CASE("what a device says of its messages suppresses none of others") {
  Fixture fixture;
  Client& reader = fixture.join(v5("reader"));
  reader.subscribe("t", 1);
  Client& device = fixture.join(v5("device"));
  device.publish(from_far("x", 1));
  device.publish(from_far("x", 1));
  CHECK(payloads(reader).size() == 2);
  // It claims to be a bridge, and knows the next identity of another site.
  join_bridge(fixture, "liar").publish(from_far("forged", 1));
  CHECK(payloads(reader).size() == 1);
  join_bridge(fixture, "one").publish(from_far("x", 1));
  CHECK(payloads(reader).size() == 1);
}

TEST_CASE("a message that had no room is taken when it comes by the other path") {
  Config config = quiet();
  config.queue_full.usual = QueueFull::reject;
  config.limits.max_queued_messages = 1;
  Fixture fixture(config);
  fixture.join(v5("reader", 1'000)).subscribe("t", 1);
  Client& bridge = join_bridge(fixture, "one");
  Client& reader = fixture.join(v5("reader", 1'000));
  reader.disconnect();
  CHECK(bridge.publish("t", "fills it", 1) == ReasonCode::success);
  CHECK(bridge.publish(from_far("x", 1)) == ReasonCode::quota_exceeded);
  Client& back = fixture.join(v5("reader", 1'000));
  CHECK(payloads(back).size() == 1);
  CHECK(bridge.publish("t", "must not overtake", 2) == ReasonCode::quota_exceeded);
  CHECK(join_bridge(fixture, "two").publish(from_far("x", 1)) == ReasonCode::success);
  CHECK(payloads(back).size() == 1);
}

TEST_CASE("packet ids of a session that the other site has lost are free for the next one") {
  Fixture fixture;
  Client& reader = fixture.join(v5("reader", 1'000));
  reader.subscribe("t", 2);
  Origin origin;
  origin.bridge = true;
  const auto connect = [&](bool new_session) -> Client& {
    Client& bridge = fixture.open(origin);
    mqtt::Connect packet = v5("$bridge/west", 1'000);
    packet.clean_start = false;
    if (new_session) packet.properties.add_user(mqtt::kNewSessionProperty, "");
    bridge.send(std::move(packet));
    bridge.drain();
    return bridge;
  };
  mqtt::Publish packet = message("t", "first", 2, 7);
  connect(false).send(packet);  // And no PUBREL. The next connection comes before this one ends.
  CHECK(payloads(reader).size() == 1);
  packet.dup = true;  // Its first try was lost with a connection.
  packet.payload = "second";
  SUBCASE("lost") {
    connect(true).send(packet);
    CHECK(payloads(reader).size() == 1);
  }
  SUBCASE("kept, and the other site repeats without DUP") {
    connect(false).send(message("t", "first", 2, 7));
    CHECK(payloads(reader).empty());
  }
  SUBCASE("kept: it is a repetition") {
    connect(false).send(packet);
    CHECK(payloads(reader).empty());
  }
}

TEST_CASE("a message of a bridge that waits for room is not mistaken for a ring") {
  Config config = quiet();
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::block;
  Fixture fixture(config);
  Client& away = fixture.join(v5("reader", 1'000));
  away.subscribe("t", 1);
  away.lose();
  mqtt::Connect connect = v311("edge", false);
  connect.bridge = true;
  Client& edge = fixture.join_trusted(std::move(connect));
  join_bridge(fixture, "next").subscribe("t", 1);
  Client& device = fixture.join(v5("device"));
  device.publish("t", "on", 1);
  edge.send(message("t", "on", 1, 1));
  for (int attempt = 0; attempt < 500; ++attempt) {
    fixture.context().backpressure.room_made = true;  // As when any other queue shrinks.
    device.publish("other", "x", 1);
  }
  CHECK(fixture.drops(DropReason::bridge_loop) == 0);
  CHECK(payloads(fixture.join(v5("reader", 1'000))).size() == 2);
}

TEST_CASE("a ring without MQTT 5 is cut, and a problem names the bridge") {
  Fixture fixture;
  mqtt::Connect connect = v311("edge", false);
  connect.bridge = true;
  Client& edge = fixture.join_trusted(std::move(connect));
  Client& next = join_bridge(fixture, "next");
  next.subscribe("t", 1);
  fixture.join(v5("device")).publish("t", "x", 1);
  int rounds = 0;
  for (; rounds < 1'000; ++rounds) {
    if (next.next_acknowledged().empty()) break;
    edge.publish("t", "x", 1);
    fixture.advance(5ms);
  }
  CHECK(rounds < 500);
  CHECK(fixture.drops(DropReason::bridge_loop) == 1);
  const auto problems = fixture.context().telemetry.notes.problems.list();
  REQUIRE(problems.size() == 1);
  CHECK(problems.front().kind == ProblemKind::bridge_loop);
  CHECK(problems.front().subject == "edge");
}

TEST_CASE("equal messages of two sites are all taken, also if a sink gets them") {
  Fixture fixture;
  Client& reader = fixture.join(v5("reader"));
  reader.subscribe("t", 1);
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  prepare_session(step, std::string(kSinkPrefix) + "db", {entry("t", 1)});
  fixture.settle();
  Client& first = join_bridge(fixture, "one");
  Client& second = join_bridge(fixture, "two");
  for (int i = 0; i < 300; ++i) {
    (i == 0 ? first : second).publish("t", "1", 2);
    REQUIRE(payloads(reader).size() == 1);
  }
  CHECK(fixture.context().telemetry.notes.problems.list().empty());
}

TEST_CASE("a restored site has a new name, and its older messages keep their identity") {
  Fixture fixture;
  Client& bridge = join_bridge(fixture, "one");
  bridge.subscribe("t", 1);
  fixture.join(v5("device")).publish("t", "old", 1);
  const std::string old_via = last_via(bridge.take<mqtt::Publish>());
  const std::string old_name = fixture.context().sites.own;
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  rename_site(step, {9, 9, 9});
  fixture.settle();
  fixture.restart();
  Client& again = join_bridge(fixture, "one");
  const std::string name = fixture.context().sites.own;
  CHECK(name != old_name);
  CHECK(last_via(again.take<mqtt::Publish>()) == old_via + " " + name);
  fixture.join(v5("device")).publish("t", "new", 1);
  CHECK(last_via(again.take<mqtt::Publish>()).find(old_name) == std::string::npos);
  Client& reader = fixture.join(v5("reader"));
  reader.subscribe("t", 1);
  again.publish(from_far("of the original", 1, "5 1 " + old_name));
  CHECK(payloads(reader).size() == 1);
}

TEST_CASE("a copy that gets a new name sends its older messages under that name alone") {
  Fixture fixture;
  Client& bridge = join_bridge(fixture, "one");
  fixture.join(v5("device")).publish(retained("t", "old", 1));
  const std::string old_name = fixture.context().sites.own;
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  rename_site(step, {0, 9, 0xAB}, false);
  fixture.settle();
  bridge.subscribe("t", 1);
  const std::string via = last_via(bridge.take<mqtt::Publish>());
  CHECK(via.ends_with(" 0009ab0000000000"));
  CHECK(via.find(old_name) == std::string::npos);
}

TEST_CASE("no client, bridge, will or operator can publish to $bridge/") {
  Fixture fixture;
  Client& bridge = join_bridge(fixture, "one");
  const std::string name = fixture.context().sites.own;
  for (Client* client : {&bridge, &fixture.join(v5("device"))})
    CHECK(client->publish(retained("$bridge/site", "x", 1)) == ReasonCode::not_authorized);
  CHECK(fixture.connect(with_will(v5("heir"), will("$bridge/site", "x")))
            .take<mqtt::Connack>()
            .reason == ReasonCode::topic_name_invalid);
  Message of_operator;
  of_operator.topic = "$bridge/west/paused";
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  CHECK_FALSE(publish_message(step, of_operator).has_value());
  fixture.restart();
  join_bridge(fixture, "two");
  CHECK(fixture.context().sites.own == name);
  CHECK(fixture.state().retained_topics().size() == 0);
}

TEST_CASE("a site name that a client has planted is removed and reported") {
  const std::string overlong(66'000, 'a');
  for (const auto& [name, publisher] :
       {std::pair{overlong, ""}, {"\xff", ""}, {"0123456789abcdef", "device"}}) {
    Fixture fixture;
    plant_retained(fixture, "$bridge/site", name, publisher);
    plant_retained(fixture, "t", "x", "", "5 1 " + (name.size() == 16 ? overlong : name));
    fixture.restart();
    CHECK_FALSE(fixture.state().find_retained("$bridge/site"));
    CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::invalid_data,
                                                             "$bridge/site"));
    Client& bridge = join_bridge(fixture, "one");
    bridge.subscribe("t", 1);
    const std::string via = last_via(bridge.take<mqtt::Publish>());
    REQUIRE(mqtt::parse_via(via).has_value());
    CHECK(mqtt::parse_via(via)->sites == fixture.context().sites.own);
    CHECK(fixture.context().sites.own != name);
  }
}

TEST_CASE("a site with the name of this one is a problem") {
  Fixture fixture;
  Client& bridge = join_bridge(fixture, "copy");
  const std::string own = fixture.context().sites.own;
  const Problems& problems = fixture.context().telemetry.notes.problems;
  bridge.publish(from_far("x", 1, "5 1 " + own + " far"));
  CHECK(problems.list().empty());
  bridge.publish(from_far("x", 1, "5 2 " + own));
  CHECK(problems.is_open(ProblemKind::duplicate_site_name, "copy"));
}

TEST_CASE("a copy that comes behind many other messages is not taken, with any QoS") {
  Fixture fixture;
  Client& reader = fixture.join(v5("reader"));
  reader.subscribe("t", 1);
  Client& fast = join_bridge(fixture, "fast");
  for (int qos = 0; qos < 2; ++qos) fast.publish(from_far("x", qos, "5 1 far"));
  fast.publish(from_far("x", 0, "5 2 far"));
  CHECK(payloads(reader).size() == 3);
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  Message other;
  other.via = std::make_shared<const std::string>("5 1 near");
  for (std::uint64_t i = 1; i < 70'000; ++i)
    remember_site_message(step, {i, i * 2'654'435'761U}, other, SessionId::none);
  Client& slow = join_bridge(fixture, "slow");
  for (int qos = 0; qos < 2; ++qos) slow.publish(from_far("x", qos, "5 1 far"));
  slow.publish(from_far("x", 0, "5 2 far"));
  CHECK(payloads(reader).empty());
  CHECK(fixture.drops(DropReason::out_of_order) == 2);
}
