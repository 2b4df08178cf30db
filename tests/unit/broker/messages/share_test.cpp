#include "broker/messages/share.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::PacketType;
using mqtt::PropertyId;
using Lines = std::vector<std::string>;

namespace {

Client& member(Fixture& fixture, std::string_view client_id, std::uint32_t expiry_s = 0,
               int qos = 2) {
  Client& client = fixture.join(v5(client_id, expiry_s));
  client.subscribe("$share/g/t", qos);
  return client;
}

// Returns the number of messages.
std::size_t acknowledge_all(Client& client) {
  std::size_t count = 0;
  while (!client.next_acknowledged().empty()) ++count;
  return count;
}

}  // namespace

TEST_CASE("a shared group takes turns, beginning with its first member") {
  Fixture fixture;
  Client& a = member(fixture, "a");
  Client& b = member(fixture, "b");
  Client& c = member(fixture, "c");
  Client& publisher = fixture.join(v5("p"));
  for (int i = 1; i <= 4; ++i) publisher.publish("t", std::to_string(i));
  CHECK(a.all() == Lines{"t 1", "t 4"});
  CHECK(b.all() == Lines{"t 2"});
  CHECK(c.all() == Lines{"t 3"});
}

TEST_CASE("each group gets its own copy, and so does a plain subscription of the same client") {
  Fixture fixture;
  Client& a = member(fixture, "a");
  a.subscribe("t");
  a.subscribe("$share/h/+", 1);
  a.publish("t", "x", 1);
  CHECK(a.all().size() == 3);
}

TEST_CASE("members who are away are passed over; if all are, the messages wait for them in turn") {
  Fixture fixture;
  Client& a = member(fixture, "a", 100);
  Client& b = member(fixture, "b", 100);
  Client& publisher = fixture.join(v5("p"));
  a.lose();
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 1);
  CHECK(b.next_acknowledged() == "t 1 q1 #1");
  CHECK(b.next_acknowledged() == "t 2 q1 #2");
  b.lose();
  for (int i = 3; i <= 6; ++i) publisher.publish("t", std::to_string(i), 1);
  for (const char* name : {"a", "b"})
    CHECK(fixture.state().find_session(name)->outgoing.queued_count() == 2);
}

TEST_CASE("[MQTT-4.8.2-3] a shared message has at most the QoS that its member was granted") {
  Fixture fixture;
  Client& a = member(fixture, "a", 0, 1);
  fixture.join(v5("p")).publish("t", "x", 2);
  CHECK(a.next() == "t x q1 #1");
}

TEST_CASE("QoS 1 that a member has not acknowledged goes to another when it leaves") {
  Fixture fixture;
  Client& a = member(fixture, "a", 100);
  Client& b = member(fixture, "b", 100);
  fixture.join(v5("p")).publish("t", "1", 1);
  CHECK(a.next() == "t 1 q1 #1");
  a.lose();
  CHECK(b.next() == "t 1 q1 #1");
  CHECK(fixture.join(v5("a", 100)).next().empty());
}

TEST_CASE("[MQTT-4.8.2-4] QoS 2 that was sent waits for its member to come back") {
  Fixture fixture;
  Client& a = member(fixture, "a", 100);
  Client& b = member(fixture, "b", 100);
  fixture.join(v5("p")).publish("t", "1", 2);
  a.lose();
  CHECK(b.next().empty());
  CHECK(fixture.join(v5("a", 100)).next() == "t 1 q2 #1 dup");
}

TEST_CASE("[MQTT-4.8.2-5] QoS 2 that was sent goes to no other client when its session ends") {
  Fixture fixture;
  Client& a = member(fixture, "a");
  Client& b = member(fixture, "b");
  fixture.join(v5("p")).publish("t", "1", 2);
  a.lose();
  CHECK(b.next().empty());
  CHECK(fixture.drops(DropReason::session_ended) == 1);
}

TEST_CASE("what waits for a session that ends goes to a member who is away, too") {
  Fixture fixture;
  Client& a = member(fixture, "a", 10);
  member(fixture, "b", 100).lose();
  a.lose();
  fixture.join(v5("p")).publish("t", "1", 1);
  fixture.advance(20s);
  CHECK(fixture.join(v5("b", 100)).next() == "t 1 q1 #1");
  CHECK(fixture.drops(DropReason::session_ended) == 0);
}

TEST_CASE(
    "a message of a session without log goes to a durable one although the log has forgotten it") {
  Fixture fixture;
  Client& durable = fixture.join(v5("d", 100));
  durable.subscribe("t", 1);
  Client& a = member(fixture, "a");
  fixture.join(v5("p")).publish("t", "1", 1);
  CHECK(a.next() == "t 1 q1 #1");
  CHECK(durable.next_acknowledged() == "t 1 q1 #1");
  CHECK(fixture.state().message_count() == 0);
  member(fixture, "b", 100).lose();
  a.lose();
  CHECK(fixture.state().message_count() == 1);
  CHECK(fixture.join(v5("b", 100)).next() == "t 1 q1 #1");
}

TEST_CASE("a group that is left is left out") {
  Fixture fixture;
  Client& a = member(fixture, "a");
  Client& b = member(fixture, "b");
  a.unsubscribe("$share/g/t");
  for (int i = 1; i <= 2; ++i) a.publish("t", std::to_string(i));
  CHECK(a.next().empty());
  CHECK(b.all() == Lines{"t 1", "t 2"});
}

TEST_CASE("no retained messages for a shared subscription") {
  Fixture fixture;
  fixture.join(v5("p")).publish(retained("t", "kept"));
  CHECK(member(fixture, "a").next().empty());
}

TEST_CASE("a shared subscription has its identifier; MQTT 3.1.1 may share too") {
  Fixture fixture;
  Client& a = fixture.join(v5("a"));
  a.subscribe(entry("$share/g/t"), 7);
  Client& b = fixture.join(v311("b"));
  b.subscribe("$share/g/t");
  for (int i = 1; i <= 2; ++i) a.publish("t", std::to_string(i));
  CHECK(a.all() == Lines{"t 1 ids=7"});
  CHECK(b.all() == Lines{"t 2"});
}

TEST_CASE("a member that hangs is passed over for one that takes messages at once") {
  Config config = quiet();
  config.limits.max_inflight = 2;
  config.limits.max_queued_messages = 2;
  for (const QueueFull policy : {QueueFull::drop_oldest, QueueFull::reject}) {
    config.queue_full.usual = policy;
    Fixture fixture(config);
    Client& hangs = member(fixture, "a", 100);
    Client& works = member(fixture, "b", 100);
    Client& publisher = fixture.join(v5("p"));
    for (int i = 0; i < 20; ++i) {
      CHECK(publisher.publish("t", "x", 1) == mqtt::ReasonCode::success);
      for (std::string line = works.next_acknowledged(); !line.empty();)
        line = works.next_acknowledged();
    }
    CHECK(hangs.all().size() == 2);
    CHECK(fixture.context().telemetry.drops.total() == 0);
  }
}

TEST_CASE("a message for a group is refused only when no member has room") {
  Config config = quiet();
  config.limits.max_queued_messages = 2;
  config.queue_full.usual = QueueFull::reject;
  Fixture fixture(config);
  for (const char* name : {"a", "b"}) member(fixture, name, 100).lose();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 4; ++i) CHECK(publisher.publish("t", "x", 1) == mqtt::ReasonCode::success);
  for (const char* name : {"a", "b"})
    CHECK(fixture.state().find_session(name)->outgoing.queued_count() == 2);
  CHECK(publisher.publish("t", "x", 1) == mqtt::ReasonCode::quota_exceeded);
}

TEST_CASE("a member for whom the message is too large is passed over") {
  Fixture fixture;
  Client& small = fixture.join(with(v5("a"), PropertyId::maximum_packet_size, 60U));
  small.subscribe("$share/g/t", 1);
  Client& other = member(fixture, "b");
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 4; ++i) publisher.publish("t", std::string(200, 'x'), 1);
  CHECK(other.all().size() == 4);
  CHECK(small.next().empty());
  CHECK(fixture.context().telemetry.drops.total() == 0);
}

TEST_CASE("a member without the right to read the topic is passed over") {
  auto rules = Acl::parse("topic readwrite #\npattern deny %c\n");
  REQUIRE(rules);
  Fixture fixture(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(*rules)});
  Client& denied = fixture.join(v5("a"));
  denied.subscribe("$share/g/+", 1);
  Client& allowed = fixture.join(v5("b"));
  allowed.subscribe("$share/g/+", 1);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 4; ++i) publisher.publish("a", "x", 1);
  CHECK(allowed.all().size() == 4);
  CHECK(denied.next().empty());
  CHECK(fixture.drops(DropReason::not_authorized) == 0);
  allowed.disconnect();
  publisher.publish("a", "x", 1);
  CHECK(fixture.drops(DropReason::not_authorized) == 1);
}

TEST_CASE("QoS 1 of a member that leaves waits for one that is away and takes QoS 0") {
  Config config = quiet();
  config.mqtt.queue_qos0 = true;
  Fixture fixture(config);
  member(fixture, "away", 100, 0).lose();
  Client& leaves = member(fixture, "leaves", 0, 1);
  fixture.join(v5("p")).publish("t", "x", 1);
  CHECK(leaves.next() == "t x q1 #1");
  leaves.lose();
  CHECK(fixture.join(v5("away", 100)).next() == "t x");
}

TEST_CASE("a session that ends with many messages for groups asks their members only so often") {
  Config config = quiet();
  config.limits.max_queued_messages = 100'000;
  config.mqtt.queue_qos0 = false;
  Fixture fixture(config);
  Client& owner = member(fixture, "owner", 100, 1);
  owner.lose();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 5'000; ++i) publisher.publish("t", "x", 1);
  for (int i = 0; i < 300; ++i) member(fixture, "away" + std::to_string(i), 100, 0).lose();
  fixture.advance(100s);
  CHECK(fixture.state().queued_count() == 0);
  CHECK(fixture.drops(DropReason::session_ended) == 5'000);
}

TEST_CASE("a session that ends with many messages shares them out among members who are away") {
  Config config = quiet();
  config.limits.max_queued_messages = 100'000;
  Fixture fixture(config);
  member(fixture, "owner", 100, 1).lose();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 5'000; ++i) publisher.publish("t", "x", 1);
  for (int i = 0; i < 200; ++i) member(fixture, "away" + std::to_string(i), 1'000, 1).lose();
  fixture.advance(100s);
  CHECK(fixture.drops(DropReason::session_ended) == 0);
  for (int i = 0; i < 200; ++i) {
    const Session* session = fixture.state().find_session("away" + std::to_string(i));
    REQUIRE(session != nullptr);
    CHECK(session->outgoing.queued_count() == 25);
  }
}

TEST_CASE("a member that leaves with a large window hands it over in pages") {
  Config config = quiet();
  config.limits.max_inflight = 2'000;
  Fixture fixture(config);
  Client& leaves = member(fixture, "leaves", 100, 1);
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {
    for (int i = 0; i < 2'000; ++i) publisher.send(message("t", "x", 1, 1));
  });
  Client& successor = member(fixture, "heir", 100, 1);
  leaves.lose();
  const std::size_t first = successor.all().size();
  CHECK(first > 0);
  CHECK(first < 1'000);
  SUBCASE("all of it, if it stays away") {
    fixture.advance(0ms);
    CHECK(first + successor.all().size() == 2'000);
  }
  SUBCASE("the rest is for itself, if it is back before") {
    Client& back = fixture.join(v5("leaves", 100));
    fixture.advance(0ms);
    CHECK(successor.all().empty());
    CHECK(first + back.all().size() == 2'000);
  }
}

TEST_CASE("messages that a member must not get are passed on only as long as that is quick") {
  Config config = quiet();
  config.limits.max_queued_messages = 100'000;
  config.mqtt.queue_qos0 = false;
  Fixture fixture(config);
  Client& owner = member(fixture, "owner", 100, 1);
  owner.lose();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 5'000; ++i) publisher.publish("t", std::string(100, 'x'), 1);
  for (int i = 0; i < 300; ++i) member(fixture, "away" + std::to_string(i), 100, 0).lose();
  fixture.join(with(v5("owner", 100), PropertyId::maximum_packet_size, 60U));
  fixture.advance(0ms);
  CHECK(fixture.state().queued_count() == 0);
  CHECK(fixture.drops(DropReason::packet_too_large) == 5'000);
}

TEST_CASE("the messages of a member that was lost with the primary go to one that returns") {
  Config config = quiet();
  config.limits.max_inflight = 10;
  Fixture fixture(config);
  member(fixture, "returns", 100).lose();
  member(fixture, "dies", 100);
  Client& publisher = fixture.join(v5("p"));
  int qos = 1;
  std::size_t stay = 0;
  SUBCASE("QoS 1, also if it was in flight") {}
  SUBCASE("[MQTT-4.8.2-4] QoS 2, unless it was in flight") {
    qos = 2;
    stay = 10;
  }
  for (int i = 0; i < 300; ++i) publisher.publish("t", "x", qos);
  fixture.restart();
  fixture.advance(5s);
  Client& successor = fixture.join(v5("returns", 100));
  fixture.advance(1s);
  CHECK(acknowledge_all(successor) == 300 - stay);
  Client& late = fixture.join(v5("dies", 100));
  CHECK(acknowledge_all(late) == stay);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("members that return together after a restart keep their own messages") {
  Fixture fixture;
  member(fixture, "a", 100);
  member(fixture, "b", 100);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 1; i <= 2; ++i) publisher.publish("t", std::to_string(i), 1);
  fixture.restart();
  Client& a = fixture.join(v5("a", 100));
  fixture.advance(500ms);
  Client& b = fixture.join(v5("b", 100));
  fixture.advance(2s);
  CHECK(a.all() == Lines{"t 1 q1 #1 dup"});
  CHECK(b.all() == Lines{"t 2 q1 #1 dup"});
}

TEST_CASE("a new member takes the backlog of an absent one, half a queue at a time") {
  Config config = quiet();
  config.limits.max_inflight = 2;
  config.limits.max_queued_messages = 20;
  Fixture fixture(config);
  Client& absent = member(fixture, "absent", 100);
  absent.subscribe("own", 1);
  absent.lose();
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("own", "x", 1);
  for (int i = 0; i < 19; ++i) publisher.publish("t", "x", 1);
  Client& without_acknowledgements = member(fixture, "qos0", 0, 0);
  Client& successor = member(fixture, "heir");
  fixture.advance(5s);
  CHECK(fixture.state().find_session("heir")->outgoing.size() == 2 + 10);
  CHECK(acknowledge_all(successor) == 19);
  CHECK(without_acknowledgements.next().empty());
  CHECK(fixture.context().telemetry.drops.total() == 0);
  CHECK(fixture.join(v5("absent", 100)).all() == Lines{"own x q1 #1"});
}

TEST_CASE("a message that went to an absent member because the others were full comes back") {
  Config config = quiet();
  config.limits.max_inflight = 1;
  config.limits.max_queued_messages = 2;
  Fixture fixture(config);
  member(fixture, "absent", 100).lose();
  Client& slow = member(fixture, "slow", 100);
  fixture.advance(5s);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 4; ++i) publisher.publish("t", "x", 1);
  for (int i = 0; i < 2; ++i) slow.next_acknowledged();
  CHECK(fixture.state().find_session("absent")->outgoing.size() == 1);
  fixture.advance(1s);
  CHECK(fixture.state().find_session("absent")->outgoing.size() == 0);
  CHECK(acknowledge_all(slow) == 2);
}
