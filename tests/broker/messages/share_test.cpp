#include "broker/messages/share.hpp"

#include "tests/broker/lab.hpp"

using namespace tandemq;
using mqtt::PacketType;
using mqtt::PropertyId;
using Lines = std::vector<std::string>;

namespace {

Client& member(Lab& lab, std::string_view client_id, std::uint32_t expiry_s = 0, int qos = 2) {
  Client& client = lab.join(v5(client_id, expiry_s));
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
  Lab lab;
  Client& a = member(lab, "a");
  Client& b = member(lab, "b");
  Client& c = member(lab, "c");
  Client& publisher = lab.join(v5("p"));
  for (int i = 1; i <= 4; ++i) publisher.publish("t", std::to_string(i));
  CHECK(a.all() == Lines{"t 1", "t 4"});
  CHECK(b.all() == Lines{"t 2"});
  CHECK(c.all() == Lines{"t 3"});
}

TEST_CASE("each group gets its own copy, and so does a plain subscription of the same client") {
  Lab lab;
  Client& a = member(lab, "a");
  a.subscribe("t");
  a.subscribe("$share/h/+", 1);
  a.publish("t", "x", 1);
  CHECK(a.all().size() == 3);
}

TEST_CASE("members who are away are passed over; if all are, the messages wait for them in turn") {
  Lab lab;
  Client& a = member(lab, "a", 100);
  Client& b = member(lab, "b", 100);
  Client& publisher = lab.join(v5("p"));
  a.lose();
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 1);
  CHECK(b.next_acknowledged() == "t 1 q1 #1");
  CHECK(b.next_acknowledged() == "t 2 q1 #2");
  b.lose();
  for (int i = 3; i <= 6; ++i) publisher.publish("t", std::to_string(i), 1);
  for (const char* name : {"a", "b"})
    CHECK(lab.state().find_session(name)->outgoing.queued_count() == 2);
}

TEST_CASE("[MQTT-4.8.2-3] a shared message has at most the QoS that its member was granted") {
  Lab lab;
  Client& a = member(lab, "a", 0, 1);
  lab.join(v5("p")).publish("t", "x", 2);
  CHECK(a.next() == "t x q1 #1");
}

TEST_CASE("QoS 1 that a member has not acknowledged goes to another when it leaves") {
  Lab lab;
  Client& a = member(lab, "a", 100);
  Client& b = member(lab, "b", 100);
  lab.join(v5("p")).publish("t", "1", 1);
  CHECK(a.next() == "t 1 q1 #1");
  a.lose();
  CHECK(b.next() == "t 1 q1 #1");
  CHECK(lab.join(v5("a", 100)).next().empty());
}

TEST_CASE("[MQTT-4.8.2-4] QoS 2 that was sent waits for its member to come back") {
  Lab lab;
  Client& a = member(lab, "a", 100);
  Client& b = member(lab, "b", 100);
  lab.join(v5("p")).publish("t", "1", 2);
  a.lose();
  CHECK(b.next().empty());
  CHECK(lab.join(v5("a", 100)).next() == "t 1 q2 #1 dup");
}

TEST_CASE("[MQTT-4.8.2-5] QoS 2 that was sent goes to no other client when its session ends") {
  Lab lab;
  Client& a = member(lab, "a");
  Client& b = member(lab, "b");
  lab.join(v5("p")).publish("t", "1", 2);
  a.lose();
  CHECK(b.next().empty());
  CHECK(lab.drops(DropReason::session_ended) == 1);
}

TEST_CASE("what waits for a session that ends goes to a member who is away, too") {
  Lab lab;
  Client& a = member(lab, "a", 10);
  member(lab, "b", 100).lose();
  a.lose();
  lab.join(v5("p")).publish("t", "1", 1);
  lab.advance(20s);
  CHECK(lab.join(v5("b", 100)).next() == "t 1 q1 #1");
  CHECK(lab.drops(DropReason::session_ended) == 0);
}

TEST_CASE(
    "a message of a session without log goes to a durable one although the log has forgotten it") {
  Lab lab;
  Client& durable = lab.join(v5("d", 100));
  durable.subscribe("t", 1);
  Client& a = member(lab, "a");
  lab.join(v5("p")).publish("t", "1", 1);
  CHECK(a.next() == "t 1 q1 #1");
  CHECK(durable.next_acknowledged() == "t 1 q1 #1");
  CHECK(lab.state().message_count() == 0);
  member(lab, "b", 100).lose();
  a.lose();
  CHECK(lab.state().message_count() == 1);
  CHECK(lab.join(v5("b", 100)).next() == "t 1 q1 #1");
}

TEST_CASE("a group that is left is left out") {
  Lab lab;
  Client& a = member(lab, "a");
  Client& b = member(lab, "b");
  a.unsubscribe("$share/g/t");
  for (int i = 1; i <= 2; ++i) a.publish("t", std::to_string(i));
  CHECK(a.next().empty());
  CHECK(b.all() == Lines{"t 1", "t 2"});
}

TEST_CASE("no retained messages for a shared subscription") {
  Lab lab;
  lab.join(v5("p")).publish(retained("t", "kept"));
  CHECK(member(lab, "a").next().empty());
}

TEST_CASE("a shared subscription has its identifier; MQTT 3.1.1 may share too") {
  Lab lab;
  Client& a = lab.join(v5("a"));
  a.subscribe(entry("$share/g/t"), 7);
  Client& b = lab.join(v311("b"));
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
    Lab lab(config);
    Client& hangs = member(lab, "a", 100);
    Client& works = member(lab, "b", 100);
    Client& publisher = lab.join(v5("p"));
    for (int i = 0; i < 20; ++i) {
      CHECK(publisher.publish("t", "x", 1) == mqtt::ReasonCode::success);
      for (std::string line = works.next_acknowledged(); !line.empty();)
        line = works.next_acknowledged();
    }
    CHECK(hangs.all().size() == 2);
    CHECK(lab.context().telemetry.drops.total() == 0);
  }
}

TEST_CASE("a message for a group is refused only when no member has room") {
  Config config = quiet();
  config.limits.max_queued_messages = 2;
  config.queue_full.usual = QueueFull::reject;
  Lab lab(config);
  for (const char* name : {"a", "b"}) member(lab, name, 100).lose();
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 4; ++i) CHECK(publisher.publish("t", "x", 1) == mqtt::ReasonCode::success);
  for (const char* name : {"a", "b"})
    CHECK(lab.state().find_session(name)->outgoing.queued_count() == 2);
  CHECK(publisher.publish("t", "x", 1) == mqtt::ReasonCode::quota_exceeded);
}

TEST_CASE("a member for whom the message is too large is passed over") {
  Lab lab;
  Client& small = lab.join(with(v5("a"), PropertyId::maximum_packet_size, 60U));
  small.subscribe("$share/g/t", 1);
  Client& other = member(lab, "b");
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 4; ++i) publisher.publish("t", std::string(200, 'x'), 1);
  CHECK(other.all().size() == 4);
  CHECK(small.next().empty());
  CHECK(lab.context().telemetry.drops.total() == 0);
}

TEST_CASE("a member without the right to read the topic is passed over") {
  auto rules = Acl::parse("topic readwrite #\npattern deny %c\n");
  REQUIRE(rules);
  Lab lab(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(*rules)});
  Client& denied = lab.join(v5("a"));
  denied.subscribe("$share/g/+", 1);
  Client& allowed = lab.join(v5("b"));
  allowed.subscribe("$share/g/+", 1);
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 4; ++i) publisher.publish("a", "x", 1);
  CHECK(allowed.all().size() == 4);
  CHECK(denied.next().empty());
  CHECK(lab.drops(DropReason::not_authorized) == 0);
  allowed.disconnect();
  publisher.publish("a", "x", 1);
  CHECK(lab.drops(DropReason::not_authorized) == 1);
}

TEST_CASE("QoS 1 of a member that leaves waits for one that is away and takes QoS 0") {
  Config config = quiet();
  config.mqtt.queue_qos0 = true;
  Lab lab(config);
  member(lab, "away", 100, 0).lose();
  Client& leaves = member(lab, "leaves", 0, 1);
  lab.join(v5("p")).publish("t", "x", 1);
  CHECK(leaves.next() == "t x q1 #1");
  leaves.lose();
  CHECK(lab.join(v5("away", 100)).next() == "t x");
}

TEST_CASE("a session that ends with many messages for groups asks their members only so often") {
  Config config = quiet();
  config.limits.max_queued_messages = 100'000;
  config.mqtt.queue_qos0 = false;
  Lab lab(config);
  Client& owner = member(lab, "owner", 100, 1);
  owner.lose();
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 5'000; ++i) publisher.publish("t", "x", 1);
  for (int i = 0; i < 300; ++i) member(lab, "away" + std::to_string(i), 100, 0).lose();
  lab.advance(100s);
  CHECK(lab.state().queued_count() == 0);
  CHECK(lab.drops(DropReason::session_ended) == 5'000);
}

TEST_CASE("a session that ends with many messages shares them out among members who are away") {
  Config config = quiet();
  config.limits.max_queued_messages = 100'000;
  Lab lab(config);
  member(lab, "owner", 100, 1).lose();
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 5'000; ++i) publisher.publish("t", "x", 1);
  for (int i = 0; i < 200; ++i) member(lab, "away" + std::to_string(i), 1'000, 1).lose();
  lab.advance(100s);
  CHECK(lab.drops(DropReason::session_ended) == 0);
  for (int i = 0; i < 200; ++i) {
    const Session* session = lab.state().find_session("away" + std::to_string(i));
    REQUIRE(session != nullptr);
    CHECK(session->outgoing.queued_count() == 25);
  }
}

TEST_CASE("a member that leaves with a large window hands it over in pages") {
  Config config = quiet();
  config.limits.max_inflight = 2'000;
  Lab lab(config);
  Client& leaves = member(lab, "leaves", 100, 1);
  Client& publisher = lab.join(v5("p"));
  lab.batch([&] {
    for (int i = 0; i < 2'000; ++i) publisher.send(message("t", "x", 1, 1));
  });
  Client& heir = member(lab, "heir", 100, 1);
  leaves.lose();
  const std::size_t first = heir.all().size();
  CHECK(first > 0);
  CHECK(first < 1'000);
  SUBCASE("all of it, if it stays away") {
    lab.advance(0ms);
    CHECK(first + heir.all().size() == 2'000);
  }
  SUBCASE("the rest is for itself, if it is back before") {
    Client& back = lab.join(v5("leaves", 100));
    lab.advance(0ms);
    CHECK(heir.all().empty());
    CHECK(first + back.all().size() == 2'000);
  }
}

TEST_CASE("messages that a member must not get are passed on only as long as that is quick") {
  Config config = quiet();
  config.limits.max_queued_messages = 100'000;
  config.mqtt.queue_qos0 = false;
  Lab lab(config);
  Client& owner = member(lab, "owner", 100, 1);
  owner.lose();
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 5'000; ++i) publisher.publish("t", std::string(100, 'x'), 1);
  for (int i = 0; i < 300; ++i) member(lab, "away" + std::to_string(i), 100, 0).lose();
  lab.join(with(v5("owner", 100), PropertyId::maximum_packet_size, 60U));
  lab.advance(0ms);
  CHECK(lab.state().queued_count() == 0);
  CHECK(lab.drops(DropReason::packet_too_large) == 5'000);
}

TEST_CASE("the messages of a member that was lost with the primary go to one that returns") {
  Config config = quiet();
  config.limits.max_inflight = 10;
  Lab lab(config);
  member(lab, "returns", 100).lose();
  member(lab, "dies", 100);
  Client& publisher = lab.join(v5("p"));
  int qos = 1;
  std::size_t stay = 0;
  SUBCASE("QoS 1, also if it was in flight") {}
  SUBCASE("[MQTT-4.8.2-4] QoS 2, unless it was in flight") {
    qos = 2;
    stay = 10;
  }
  for (int i = 0; i < 300; ++i) publisher.publish("t", "x", qos);
  lab.restart();
  lab.advance(5s);
  Client& heir = lab.join(v5("returns", 100));
  lab.advance(1s);
  CHECK(acknowledge_all(heir) == 300 - stay);
  Client& late = lab.join(v5("dies", 100));
  CHECK(acknowledge_all(late) == stay);
  CHECK(lab.state().message_count() == 0);
}

TEST_CASE("members that return together after a restart keep their own messages") {
  Lab lab;
  member(lab, "a", 100);
  member(lab, "b", 100);
  Client& publisher = lab.join(v5("p"));
  for (int i = 1; i <= 2; ++i) publisher.publish("t", std::to_string(i), 1);
  lab.restart();
  Client& a = lab.join(v5("a", 100));
  lab.advance(500ms);
  Client& b = lab.join(v5("b", 100));
  lab.advance(2s);
  CHECK(a.all() == Lines{"t 1 q1 #1 dup"});
  CHECK(b.all() == Lines{"t 2 q1 #1 dup"});
}

TEST_CASE("a new member takes the backlog of an absent one, half a queue at a time") {
  Config config = quiet();
  config.limits.max_inflight = 2;
  config.limits.max_queued_messages = 20;
  Lab lab(config);
  Client& absent = member(lab, "absent", 100);
  absent.subscribe("own", 1);
  absent.lose();
  Client& publisher = lab.join(v5("p"));
  publisher.publish("own", "x", 1);
  for (int i = 0; i < 19; ++i) publisher.publish("t", "x", 1);
  Client& without_acknowledgements = member(lab, "qos0", 0, 0);
  Client& heir = member(lab, "heir");
  lab.advance(5s);
  CHECK(lab.state().find_session("heir")->outgoing.size() == 2 + 10);
  CHECK(acknowledge_all(heir) == 19);
  CHECK(without_acknowledgements.next().empty());
  CHECK(lab.context().telemetry.drops.total() == 0);
  CHECK(lab.join(v5("absent", 100)).all() == Lines{"own x q1 #1"});
}

TEST_CASE("a message that went to an absent member because the others were full comes back") {
  Config config = quiet();
  config.limits.max_inflight = 1;
  config.limits.max_queued_messages = 2;
  Lab lab(config);
  member(lab, "absent", 100).lose();
  Client& slow = member(lab, "slow", 100);
  lab.advance(5s);
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 4; ++i) publisher.publish("t", "x", 1);
  for (int i = 0; i < 2; ++i) slow.next_acknowledged();
  CHECK(lab.state().find_session("absent")->outgoing.size() == 1);
  lab.advance(1s);
  CHECK(lab.state().find_session("absent")->outgoing.size() == 0);
  CHECK(acknowledge_all(slow) == 2);
}
