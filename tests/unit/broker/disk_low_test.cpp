// The requests that the broker accepts while the disk is nearly full (Broker::set_disk_low):
// nothing new that has to be stored, and everything that lets stored messages drain.
#include "broker/broker.hpp"

#include "broker/operate.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <vector>

using namespace tandemq;
using mqtt::PacketType;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

namespace {

void set_low(Fixture& fixture, bool low) {
  fixture.primary().broker().set_disk_low(low);
  fixture.settle();
}

mqtt::Will logged_will(std::string_view payload, std::uint32_t delay_s) {
  mqtt::Will out = will("t", payload, delay_s);
  out.qos = mqtt::QoS::at_least_once;
  return out;
}

// A durable session that is away, subscribed to "t".
void leave_receiver(Fixture& fixture) {
  Client& client = fixture.join(v5("c", 1'000));
  client.subscribe("t", 2);
  client.lose();
}

}  // namespace

TEST_CASE("a 5.0 publisher is told that a message cannot be stored, and nobody gets it") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& watcher = fixture.join(v5("w"));
  watcher.subscribe("t");
  Client& publisher = fixture.join(v5("p"));
  set_low(fixture, true);
  CHECK(publisher.publish("t", "1", 1) == ReasonCode::quota_exceeded);
  CHECK(publisher.publish("t", "2", 2) == ReasonCode::quota_exceeded);
  CHECK(watcher.next().empty());
  CHECK(fixture.state().message_count() == 0);
  CHECK(fixture.drops(DropReason::disk_full) == 2);
  set_low(fixture, false);
  CHECK(publisher.publish("t", "3", 1) == ReasonCode::success);
  CHECK(watcher.next() == "t 3");
}

TEST_CASE("what need not be stored goes on") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& watcher = fixture.join(v5("w"));
  watcher.subscribe("#", 1);
  Client& publisher = fixture.join(v5("p"));
  set_low(fixture, true);
  CHECK(publisher.publish("other", "1", 1) == ReasonCode::success);
  publisher.publish("t", "2", 0);
  CHECK(watcher.all() == Lines{"other 1 q1 #1", "t 2"});
  CHECK(fixture.drops(DropReason::disk_full) == 0);
}

TEST_CASE("QoS 0 that would have to be stored is dropped and counted") {
  Config config = quiet();
  config.mqtt.queue_qos0 = true;
  Fixture fixture(config);
  leave_receiver(fixture);
  for (Client* const publisher : {&fixture.join(v5("p")), &fixture.join(v311("q"))}) {
    set_low(fixture, true);
    const std::uint64_t before = fixture.drops(DropReason::disk_full);
    publisher->publish("t", "1", 0);
    publisher->send(retained("r", "2"));
    CHECK(fixture.drops(DropReason::disk_full) == before + 2);
    CHECK_FALSE(publisher->closed());
    CHECK(publisher->next().empty());
  }
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a retained message is not kept, but can be cleared") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  publisher.publish(retained("r", "old", 1));
  set_low(fixture, true);
  CHECK(publisher.publish(retained("r", "new", 1)) == ReasonCode::quota_exceeded);
  CHECK(fixture.state().find_retained("r")->payload == "old");
  CHECK_FALSE(is_error(publisher.publish(retained("r", "", 1))));
  CHECK(fixture.state().find_retained("r") == nullptr);
}

TEST_CASE("a 3.1.1 publisher waits, and goes on when there is room again") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& publisher = fixture.join(v311("p"));
  set_low(fixture, true);
  publisher.send(message("t", "1", 1, 1));
  publisher.send(message("t", "2", 2, 2));
  CHECK(publisher.next().empty());
  set_low(fixture, true);
  CHECK(publisher.next().empty());
  set_low(fixture, false);
  CHECK(publisher.all() == Lines{"PUBACK #1", "PUBREC #2"});
  CHECK(fixture.state().find_session("c")->outgoing.size() == 2);
  CHECK(fixture.drops(DropReason::disk_full) == 0);
}

TEST_CASE(
    "a 3.1.1 publisher that has waited for limits.block_timeout_ms is closed without an answer") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& publisher = fixture.join(v311("p"));
  set_low(fixture, true);
  publisher.send(message("t", "1", 1, 1));
  fixture.advance(31s);
  CHECK(publisher.all().empty());
  CHECK(publisher.closed());
}

TEST_CASE("room in a queue does not let a publisher store on a full disk") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& publisher = fixture.join(v311("p"));
  set_low(fixture, true);
  publisher.send(message("t", "1", 1, 1));
  fixture.join(v5("c", 1'000));  // Its queue is looked at.
  CHECK(publisher.next().empty());
  CHECK_FALSE(publisher.closed());
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a message that is refused for the disk costs no other its place in a queue") {
  Config config = quiet();
  config.limits.max_queued_messages = 2;
  config.queue_full.usual = QueueFull::drop_oldest;
  Fixture fixture(config);
  leave_receiver(fixture);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 1);
  set_low(fixture, true);
  CHECK(publisher.publish("t", "3", 1) == ReasonCode::quota_exceeded);
  CHECK(fixture.drops(DropReason::queue_full) == 0);
  CHECK(fixture.state().find_session("c")->outgoing.size() == 2);
}

TEST_CASE("wills still go out, delayed ones too") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& first = fixture.join(with_will(v5("one"), logged_will("at once", 0)));
  Client& second = fixture.join(with_will(v5("two", 100), logged_will("later", 5)));
  set_low(fixture, true);
  first.lose();
  second.lose();
  fixture.advance(6s);
  Client& client = fixture.join(v5("c", 1'000));
  CHECK(client.all() == Lines{"t at once q1 #1", "t later q1 #2"});
}

TEST_CASE("a new durable session is refused, one that is there goes on") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& before = fixture.join(v311("old", false));
  before.lose();
  set_low(fixture, true);
  CHECK(fixture.connect(v5("new", 100)).next() == "closed");
  Client& v3 = fixture.connect(v311("new3", false));
  CHECK(v3.closed());
  for (const std::string& line : v3.all()) CHECK_FALSE(line == "CONNACK");
  CHECK(fixture.join(v311("old", false)).connack.session_present);
  CHECK(fixture.join(v5("c", 1'000)).connack.session_present);
  CHECK(fixture.state().find_session("new") == nullptr);
  fixture.join(v5("short"));
  set_low(fixture, false);
  fixture.join(v5("new", 100));
}

TEST_CASE("a clean start that would open a durable session keeps the one that is there") {
  Fixture fixture;
  leave_receiver(fixture);
  set_low(fixture, true);
  CHECK(fixture.connect(v5("c", 1'000, true)).next() == "closed");
  REQUIRE(fixture.state().find_session("c") != nullptr);
  CHECK(fixture.state().find_session("c")->filters.contains("t"));
  fixture.join(v5("c", 0, true));
  CHECK(fixture.state().find_session("c")->filters.empty());
}

TEST_CASE("a durable session gets no new subscription, but may change and end those it has") {
  Fixture fixture;
  leave_receiver(fixture);
  set_low(fixture, true);
  Client& client = fixture.join(v5("c", 1'000));
  CHECK(client.subscribe("u", 1) == ReasonCode::quota_exceeded);
  CHECK(client.subscribe("t", 1) == ReasonCode::granted_qos1);
  client.unsubscribe("t");
  CHECK(fixture.state().find_session("c")->filters.empty());
  CHECK(fixture.join(v5("short")).subscribe("u", 1) == ReasonCode::granted_qos1);
}

TEST_CASE("what was taken before is delivered, acknowledged and released") {
  Fixture fixture;
  leave_receiver(fixture);
  Client& publisher = fixture.join(v5("p", 1'000));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 2);
  publisher.send(message("t", "3", 2, 77));
  CHECK(publisher.next() == "PUBREC #77");
  set_low(fixture, true);
  publisher.send(ack(PacketType::pubrel, 77));
  CHECK(publisher.next() == "PUBCOMP #77");
  Client& client = fixture.join(v5("c", 1'000));
  CHECK(client.next_acknowledged() == "t 1 q1 #1");
  client.send(ack(PacketType::pubrec, 2));
  client.send(ack(PacketType::pubrec, 3));
  CHECK(client.all() == Lines{"t 2 q2 #2", "t 3 q2 #3", "PUBREL #2", "PUBREL #3"});
  client.send(ack(PacketType::pubcomp, 2));
  client.send(ack(PacketType::pubcomp, 3));
  CHECK(fixture.state().find_session("c")->outgoing.size() == 0);
}

TEST_CASE("an operator is told that nothing was published") {
  Fixture fixture;
  leave_receiver(fixture);
  set_low(fixture, true);
  Message message;
  message.topic = "t";
  message.qos = mqtt::QoS::at_least_once;
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  const auto refused = publish_message(step, message);
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().text.find("disk") != std::string::npos);
}
