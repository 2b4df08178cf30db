#include "broker/operate.hpp"

#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/recorded.hpp"

using namespace tandemq;
using mqtt::ReasonCode;

namespace {

// Runs an operator's action as a batch of its own.
template <class What>
auto operate(Fixture& fixture, What what) {
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  auto answer = what(step);
  fixture.settle();
  return answer;
}

Message own_message(std::string topic, std::string payload, mqtt::QoS qos = {}) {
  Message message;
  message.topic = std::move(topic);
  message.payload = std::move(payload);
  message.qos = qos;
  return message;
}

}  // namespace

TEST_CASE("a mark of a session is set and taken away") {
  Fixture fixture;
  const auto mark = [&](bool set) {
    return operate(fixture, [set](Step& step) {
      prepare_session(step, "$bridge/west", {});
      set_mark(step, "$bridge/west", "$bridge/west/paused", set);
      return step.state.find_session("$bridge/west")->filters.contains("$bridge/west/paused");
    });
  };
  CHECK(mark(true));
  CHECK(mark(true));
  CHECK_FALSE(mark(false));
  CHECK_FALSE(mark(false));
}

TEST_CASE("a client that is kicked is told 0x98, and its session stays") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 60));
  CHECK(operate(fixture, [](Step& step) { return kick(step, "c"); }));
  CHECK(client.next() == "DISCONNECT 0x98");
  CHECK(client.closed());
  CHECK(fixture.state().find_session("c") != nullptr);
  CHECK_FALSE(operate(fixture, [](Step& step) { return kick(step, "c"); }));
  CHECK_FALSE(operate(fixture, [](Step& step) { return kick(step, "unknown"); }));
}

TEST_CASE("the timeline gives each common end of a connection in plain words") {
  Fixture fixture;
  const auto last_end = [&] { return recorded(fixture, timeline::Kind::disconnected).back().text; };
  fixture.join(v5("with a will")).disconnect(ReasonCode::disconnect_with_will);
  CHECK(last_end() == "It disconnected: Disconnect with Will Message");

  fixture.join(v5("twice"));
  fixture.join(v5("twice"));
  CHECK(last_end().starts_with("It was replaced: "));

  operate(fixture, [](Step& step) { return kick(step, "twice"); });
  CHECK(last_end() == "It was disconnected: an operator ended the connection");

  mqtt::Connect silent = v5("silent");
  silent.keep_alive_s = 10;
  fixture.join(std::move(silent));
  fixture.advance(20s);
  CHECK(last_end().starts_with("It went silent: nothing came for "));
}

TEST_CASE("the will of a client that is kicked is published") {
  Fixture fixture;
  Client& watcher = fixture.join(v5("watcher"));
  watcher.subscribe("will");
  fixture.join(with_will(v5("c"), will("will", "gone")));
  operate(fixture, [](Step& step) { return kick(step, "c"); });
  CHECK(watcher.next() == "will gone");
}

TEST_CASE("a session that is deleted is gone, connected or not") {
  Fixture fixture;
  Client& connected = fixture.join(v5("connected", 60));
  fixture.join(v5("away", 60)).disconnect();
  CHECK(operate(fixture, [](Step& step) { return delete_session(step, "connected"); }));
  CHECK(operate(fixture, [](Step& step) { return delete_session(step, "away"); }));
  CHECK(connected.next() == "DISCONNECT 0x98");
  CHECK(fixture.state().session_count() == 0);
  CHECK_FALSE(operate(fixture, [](Step& step) { return delete_session(step, "away"); }));
}

TEST_CASE("deleting the session of a connected client that has none beyond it succeeds") {
  Fixture fixture;
  fixture.join(v5("c"));
  CHECK(operate(fixture, [](Step& step) { return delete_session(step, "c"); }));
  CHECK(fixture.state().session_count() == 0);
}

TEST_CASE("what waits in a deleted session is counted as dropped") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 60));
  client.subscribe("t", 1);
  client.disconnect();
  fixture.join(v5("p")).publish("t", "1", 1);
  operate(fixture, [](Step& step) { return delete_session(step, "c"); });
  CHECK(fixture.drops(DropReason::session_ended) == 1);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a purge discards what waits and leaves what is in flight") {
  Config config;
  config.limits.max_inflight = 1;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c", 60));
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (const char* payload : {"1", "2", "3"}) publisher.publish("t", payload, 1);
  CHECK(operate(fixture, [](Step& step) { return purge_queue(step, "c"); }) == 2);
  const Session& session = *fixture.state().find_session("c");
  CHECK(session.outgoing.inflight_count() == 1);
  CHECK(session.outgoing.queued_count() == 0);
  CHECK(fixture.drops(DropReason::purged) == 2);
  CHECK(recorded(fixture, timeline::Kind::dropped).back().subject == "c");
  CHECK(operate(fixture, [](Step& step) { return purge_queue(step, "c"); }) == 0);
  CHECK_FALSE(operate(fixture, [](Step& step) { return purge_queue(step, "nobody"); }).has_value());
}

TEST_CASE("a purge does no more than a page at once") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 60));
  client.subscribe("t", 1);
  client.disconnect();
  Client& publisher = fixture.join(v5("p"));
  for (std::size_t i = 0; i < kOperatePage + 1; ++i) publisher.publish("t", "x", 1);
  CHECK(operate(fixture, [](Step& step) { return purge_queue(step, "c"); }) == kOperatePage);
  CHECK(operate(fixture, [](Step& step) { return purge_queue(step, "c"); }) == 1);
}

TEST_CASE("a purge makes room for a publisher that waits") {
  Config config;
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::block;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c", 60));
  client.subscribe("t", 1);
  client.disconnect();
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.send(message("t", "2", 1, 7));
  CHECK(publisher.next().empty());
  operate(fixture, [](Step& step) { return purge_queue(step, "c"); });
  CHECK(publisher.next() == "PUBACK #7");
}

TEST_CASE("retained messages are deleted by filter, and only those") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  for (const char* topic : {"a/1", "a/2", "b/1"}) publisher.publish(retained(topic, "x", 1));
  TopicCursor cursor;
  CHECK(operate(fixture, [&](Step& step) { return delete_retained(step, "a/+", cursor); }) == 2);
  CHECK(cursor.done);
  CHECK(fixture.state().find_retained("b/1") != nullptr);
  CHECK(fixture.state().retained_topics().size() == 1);
}

TEST_CASE("a message of the operator goes to subscribers and is retained") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe("t", 1);
  Message message = own_message("t", "hello", mqtt::QoS::at_least_once);
  message.retain = true;
  const auto routed = operate(fixture, [&](Step& step) { return publish_message(step, message); });
  CHECK(routed == Routed::delivered);
  CHECK(client.next_acknowledged() == "t hello q1 #1");
  CHECK(fixture.state().find_retained("t")->payload == "hello");
  const auto nobody = operate(
      fixture, [](Step& step) { return publish_message(step, own_message("elsewhere", "x")); });
  CHECK(nobody == Routed::no_subscribers);
}

TEST_CASE("an operator's message that the settings forbid is refused with a reason") {
  Config config;
  config.limits.max_qos = 1;
  config.mqtt.retain_available = false;
  Fixture fixture(config);
  const auto refused = [&](const Message& message) {
    return !operate(fixture, [&](Step& step) {
              return publish_message(step, message);
            }).has_value();
  };
  CHECK(refused(own_message("", "x")));
  CHECK(refused(own_message("a/#", "x")));
  CHECK(refused(own_message("$SYS/x", "x")));
  CHECK(refused(own_message("$share/g/x", "x")));
  CHECK(refused(own_message("t", "x", mqtt::QoS::exactly_once)));
  Message kept = own_message("t", "x");
  kept.retain = true;
  CHECK(refused(kept));
  CHECK_FALSE(refused(own_message("t", "x")));
}

TEST_CASE("reject: an operator's message for a full queue is refused and goes to nobody") {
  Config config;
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::reject;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c", 60));
  client.subscribe("t", 1);
  client.disconnect();
  const auto publish = [&] {
    return operate(fixture, [](Step& step) {
      return publish_message(step, own_message("t", "x", mqtt::QoS::at_least_once));
    });
  };
  CHECK(publish() == Routed::delivered);
  CHECK_FALSE(publish().has_value());
  CHECK(fixture.state().find_session("c")->outgoing.queued_count() == 1);
}

TEST_CASE("what an operator changes is in the log") {
  Fixture fixture;
  fixture.join(v5("p")).publish(retained("t", "x", 1));
  const std::size_t before = fixture.records().size();
  TopicCursor cursor;
  operate(fixture, [&](Step& step) { return delete_retained(step, "#", cursor); });
  CHECK(fixture.records().size() == before + 1);
}
