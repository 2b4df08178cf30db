#include "broker/messages/sink_position.hpp"

#include "broker/operate.hpp"
#include "mqtt/identity.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <memory>
#include <string>
#include <vector>

using namespace tandemq;
using mqtt::PacketType;
using mqtt::ReasonCode;

namespace {

using Lines = std::vector<std::string>;

constexpr std::string_view kId = "$sink/kafka/orders/0";

mqtt::Connect identified(std::string_view client_id = kId, std::uint32_t expiry_s = 100) {
  mqtt::Connect connect = v5(client_id, expiry_s);
  connect.properties.add_user(mqtt::kIdentityProperty, "1");
  return connect;
}

mqtt::Publish position(std::string_view payload, std::uint16_t packet_id = 0) {
  mqtt::Publish packet = message("ignored", payload, 1, packet_id);
  packet.properties.add_user(mqtt::kPositionProperty, "1");
  return packet;
}

// Connects the sink, and returns the position in its CONNACK, or "none".
std::string announced(Fixture& fixture, std::string_view client_id = kId) {
  Client& sink = fixture.join_trusted(identified(client_id));
  const std::string* const value = sink.connack.properties.user(mqtt::kPositionProperty);
  const std::string text = value == nullptr ? "none" : *value;
  sink.disconnect();
  return text;
}

}  // namespace

TEST_CASE(
    "a sink gets its last position back, also after a restart, until an operator deletes it") {
  Fixture fixture;
  Client& watcher = fixture.join(v5("watcher"));
  watcher.subscribe("ignored", 1);
  watcher.subscribe("$sink/#", 1);
  CHECK(announced(fixture) == "none");
  Client& sink = fixture.join_trusted(identified());
  CHECK(sink.publish(position("0 10")) == ReasonCode::success);
  CHECK(sink.publish(position("10 20")) == ReasonCode::success);
  sink.disconnect();
  CHECK(watcher.all().empty());
  CHECK(announced(fixture) == "10 20");
  CHECK(announced(fixture, "$sink/kafka/orders/1") == "none");

  fixture.restart();
  fixture.advance(1s);
  CHECK(announced(fixture) == "10 20");
  CHECK(fixture.state().message_count() == 1);
  CHECK(fixture.context().telemetry.notes.problems.list().empty());

  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  TopicCursor cursor;
  CHECK(delete_retained(step, "$sink/kafka/orders/+", cursor) == 1);
  fixture.settle();
  CHECK(announced(fixture) == "none");
}

TEST_CASE("no limit on retained messages and no low disk refuses a position") {
  Config config = quiet();
  config.mqtt.retain_available = false;
  config.limits.max_retained_bytes = 1;
  config.limits.max_topic_levels = 2;
  Fixture fixture(config);
  Client& sink = fixture.join_trusted(identified());
  fixture.primary().broker().set_disk_low(true);
  const std::string longest(mqtt::kPositionSizeMax, '7');
  CHECK(sink.publish(position(longest)) == ReasonCode::success);
  sink.disconnect();
  CHECK(announced(fixture) == longest);
}

TEST_CASE("each position makes a record, and is not revealed before the node's level commits it") {
  Config config = quiet();
  config.acks = {{CommitLevel::memory, AckRule::Scope::user, "fast"}};
  Fixture fixture(config);
  mqtt::Connect connect = identified(kId, 0);
  connect.user_name = "fast";
  Client& sink = fixture.join_trusted(std::move(connect));
  REQUIRE(fixture.context().clients.connections.find(sink.id())->ack == CommitLevel::memory);
  CHECK(sink.publish(position("same")) == ReasonCode::success);
  const std::size_t records = fixture.records().size();
  fixture.holds_commits = true;
  sink.send(position("same", 9));
  CHECK(fixture.records().size() == records + 1);
  CHECK(sink.all().empty());
  fixture.commit();
  CHECK(sink.all() == Lines{"PUBACK #9"});

  sink.send(position("next", 10));
  sink.lose();
  Origin origin;
  origin.address = "198.51.100.1:5000";
  Client& again = fixture.open(origin);
  again.send(identified(kId, 0));
  CHECK(again.all().empty());
  fixture.commit();
  CHECK(again.all() == Lines{"CONNACK"});
}

TEST_CASE("an invalid position is refused and reported, and the stored one stays") {
  Fixture fixture;
  Client& sink = fixture.join_trusted(identified());
  CHECK(sink.publish(position("1 2")) == ReasonCode::success);
  for (const std::string& payload : {std::string(), std::string(mqtt::kPositionSizeMax + 1, '7'),
                                     std::string("a\0b", 3), std::string("\xC3\xA4")})
    CHECK(sink.publish(position(payload)) == ReasonCode::payload_format_invalid);
  CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::bad_packet, kId));
  sink.disconnect();
  CHECK(announced(fixture) == "1 2");
  CHECK(fixture.join_trusted(identified("$sink/#")).publish(position("1 2")) ==
        ReasonCode::topic_name_invalid);
  CHECK(fixture.state().retained_topics().size() == 1);
}

TEST_CASE("no client, will or operator writes below $sink/, and only a sink has a position") {
  Fixture fixture;
  Client& device = fixture.join(identified("device"));
  CHECK(device.publish(retained(kId, "1 2", 1)) == ReasonCode::not_authorized);
  CHECK(device.publish(position("1 2")) == ReasonCode::no_matching_subscribers);
  CHECK(fixture.join_trusted(identified("$sink/other")).publish(retained(kId, "1 2", 1)) ==
        ReasonCode::not_authorized);
  CHECK(fixture.connect(with_will(v5("heir"), will(kId, "1 2"))).next() == "CONNACK 0x90");
  Message forged;
  forged.topic = forged.publisher = kId;
  forged.payload = "1 2";
  forged.retain = true;
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  CHECK_FALSE(publish_message(step, forged).has_value());
  CHECK(fixture.state().retained_topics().size() == 0);
}

TEST_CASE("a stored message below $sink/ that is no position is not announced, and is removed") {
  Fixture fixture;
  Message forged;
  forged.id = fixture.state().next_message_id();
  forged.topic = kId;
  forged.publisher = "device";
  forged.payload = "1 2";
  forged.retain = true;
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  step.apply(MessageStored{std::make_shared<const Message>(forged)});
  step.apply(RetainedSet{forged.id});
  fixture.settle();
  CHECK(announced(fixture) == "none");
  fixture.restart();
  CHECK(fixture.state().retained_topics().size() == 0);
  CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::invalid_data, kId));
}

TEST_CASE("after 0x97 no message of a sink overtakes the refused one, until it sends a position") {
  Config config = quiet();
  config.queue_full.usual = QueueFull::reject;
  config.limits.max_queued_messages = 1;
  Fixture fixture(config);
  Client& away = fixture.join(v5("away", 100));
  away.subscribe("full", 1);
  away.lose();
  Client& sink = fixture.join_trusted(identified());
  sink.send(message("full", "1", 2, 1));
  sink.send(message("full", "2", 2, 2));
  sink.send(message("free", "3", 2, 3));
  sink.send(message("full", "1", 2, 1));  // A repeat stores nothing.
  sink.send(position("0 1", 4));
  sink.send(message("free", "3", 2, 3));
  CHECK(sink.all() == Lines{"PUBREC #1", "PUBREC #2 0x97", "PUBREC #3 0x97", "PUBREC #1",
                            "PUBACK #4", "PUBREC #3"});
}

TEST_CASE("a sink's PUBRELs of unknown packet ids leave no trace in the log or the history") {
  Fixture fixture;
  Client& sink = fixture.join_trusted(identified());
  const std::size_t records = fixture.records().size();
  fixture.batch([&] {
    for (std::uint16_t id = 1; id <= 60'000; ++id) sink.send(ack(PacketType::pubrel, id));
  });
  CHECK(sink.drain().size() == 60'000);
  CHECK(fixture.records().size() == records);
  CHECK(fixture.context().telemetry.history.last().kind == HistoryKind::opened);
}
