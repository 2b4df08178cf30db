#include "broker/diagnostics/explain.hpp"

#include "config/listeners/listener_url.hpp"

#include "mqtt/topic/name.hpp"
#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/recorded.hpp"

#include <algorithm>

using namespace tandemq;
using mqtt::PacketType;
using mqtt::PropertyId;
using Lines = std::vector<std::string>;

namespace {

std::string show(std::int64_t ms) {
  return "T+" + std::to_string((ms - 1'700'000'000'000) / 1000);
}

struct Explained {
  Lines rows;
  Lines sentences;

  [[nodiscard]] bool says(std::string_view sentence) const {
    return std::find(sentences.begin(), sentences.end(), sentence) != sentences.end();
  }
};

// A row as a line: the event, #packet id, topic, detail; "log" if the log has it.
std::string line_of(const HistoryRow& row) {
  std::string line(name(row.kind));
  if (row.number != 0 && row.kind != HistoryKind::dropped)
    line += " #" + std::to_string(row.number);
  if (is_about_message(row.kind) && !row.text.empty()) line += " " + row.text;
  if (const std::string detail = detail_of(row); !detail.empty()) line += " (" + detail + ")";
  return line + (row.lsn != 0 ? " log" : "");
}

Explained explain(Fixture& fixture, const std::string& client_id, const std::string& topic = {}) {
  const BrokerContext& context = fixture.context();
  ClientSnapshot snapshot = snapshot_client(context, client_id, topic, fixture.now);
  std::vector<HistoryRow> ring;
  while (!snapshot.cursor.done)
    for (HistoryRow& row :
         context.telemetry.history.page(snapshot.cursor, 3, fixture.primary().effects().next_lsn))
      ring.push_back(std::move(row));
  LogTrail trail(client_id, snapshot.session_id, 1'000);
  for (const Record& record : fixture.records())
    trail.add_record(*open_record(record.bytes.joined()));
  auto entries = recorded(fixture, timeline::Kind::connected, timeline::Kind::disconnected,
                          timeline::Kind::refused, timeline::Kind::denied, timeline::Kind::dropped);
  std::erase_if(entries, [&](const timeline::Entry& entry) { return entry.subject != client_id; });
  const auto rows = merge_timeline(merge(std::move(ring), trail.rows()), entries);
  Explained explained;
  for (const HistoryRow& row : rows) explained.rows.push_back(line_of(row));
  explained.sentences = explain_client(snapshot, rows, show);
  if (topic.empty()) return explained;
  SubscriptionCursor cursor;
  std::vector<SubscriptionReport> matching = list_subscriptions_of(context, client_id, cursor);
  std::erase_if(matching,
                [&](const auto& subscription) { return !matches(subscription.filter, topic); });
  for (std::string& line : explain_subscriptions(snapshot, topic, matching))
    explained.sentences.push_back(std::move(line));
  return explained;
}

}  // namespace

TEST_CASE("what was delivered and acknowledged is told once, with its record") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 100));
  client.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "a", 1);
  publisher.publish("t", "b", 2);
  publisher.publish("t", "c");
  while (!client.next_acknowledged().empty()) {
  }
  const Explained told = explain(fixture, "c");
  CHECK(told.rows == Lines{"session opened log", "SUBSCRIBE (t) log", "PUBLISH out #1 t log",
                           "PUBLISH out #2 t log", "PUBLISH out t", "PUBACK in #1 t log",
                           "PUBREC in #2 t log", "PUBCOMP in #2 t log"});
  CHECK(told.says("No message is in flight to it, and none waits for it."));
  CHECK(explain(fixture, "p").rows == Lines{"session opened", "PUBLISH in #1 t", "PUBLISH in #2 t",
                                            "PUBREL in #2", "PUBLISH in t"});
}

TEST_CASE("after a restart the log still says what happened before") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 100));
  client.subscribe("t", 2);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "a", 1);
  CHECK(client.next_acknowledged() == "t a q1 #1");
  publisher.publish("t", "b", 2);
  client.send(ack(PacketType::pubrec, 2));
  fixture.restart();
  const Explained told = explain(fixture, "c");
  CHECK(told.rows == Lines{"session opened log", "SUBSCRIBE (t) log", "PUBLISH out #1 t log",
                           "PUBACK in #1 t log", "PUBLISH out #2 t log", "PUBREC in #2 t log",
                           "disconnected (the broker stopped) log"});
  CHECK(told.says(
      "The client 'c' has been offline since T+0; its session waits for it until T+100."));
  CHECK(
      told.says("Packet id 2 (QoS 2, topic 't') was received by it at T+0 and waits for PUBCOMP; "
                "it is sent again when the client is back."));
  Client& back = fixture.join(v5("c", 100));
  CHECK(back.next() == "PUBREL #2");
  CHECK(explain(fixture, "c").rows.back() == "PUBREL out #2 t");
}

TEST_CASE("what waits for a client that is away says since when, and QoS 0 that it is not kept") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 100));
  client.subscribe("t", 1);
  client.disconnect();
  fixture.advance(5s);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "a", 1);
  publisher.publish("t", "b");
  const Explained told = explain(fixture, "c", "t");
  CHECK(told.rows[told.rows.size() - 2] == "queued t (the client was not connected) log");
  CHECK(told.rows.back() ==
        "not queued t (QoS 0, and the client was not connected; mqtt.queue_qos0 is off)");
  CHECK(told.says(
      "1 message waits, the oldest since T+5, topic 't': the client has been offline since "
      "T+0."));
  CHECK(
      told.says("1 message of QoS 0 came while it was not connected and was not kept: "
                "mqtt.queue_qos0 is off, or the session does not outlive its connection."));
  CHECK(told.says("'t' (QoS 1) matches 't'."));
}

TEST_CASE("a full window is named with the limit that makes it full") {
  Fixture fixture;
  Client& client = fixture.join(with(v5("c", 100), PropertyId::receive_maximum, 2U));
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 4; ++i) publisher.publish("t", "x", 1);
  const Explained told = explain(fixture, "c");
  CHECK(told.rows[4] == "queued t (the client's in-flight window was full) log");
  CHECK(told.rows[5] == "queued t (older messages were still queued) log");
  CHECK(told.says("2 messages are in flight."));
  CHECK(told.says("Packet id 1 (QoS 1, topic 't') was sent at T+0 and waits for PUBACK."));
  CHECK(
      told.says("2 messages wait, the oldest since T+0, topic 't': 2 messages are in flight and "
                "its Receive Maximum is 2."));
}

TEST_CASE("a window that its listener makes smaller is told as it is there") {
  Config config = quiet();
  config.listeners.push_back(parse_listener_url("mqtt://h:1?max_inflight=1").value());
  Fixture fixture(config);
  Origin origin;
  origin.listener_number = 1;
  Client& client = fixture.open(origin);
  client.send(v5("c", 100));
  CHECK(client.next() == "CONNACK");
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 2; ++i) publisher.publish("t", "x", 1);
  CHECK(explain(fixture, "c")
            .says("1 message waits, the oldest since T+0, topic 't': 1 message is in flight and "
                  "limits.max_inflight is 1."));
}

TEST_CASE("a backlog that waits for room in the outbox is explained by that limit") {
  Config config = quiet();
  config.limits.max_inflight = 2'000;
  config.limits.outbox_bytes = 4'096;
  Fixture fixture(config);
  fixture.join(v5("c", 100)).subscribe("t", 1);
  fixture.join(v5("c", 100)).lose();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 101; ++i) publisher.publish("t", std::string(100, 'x'), 1);
  fixture.join(v5("c", 100));
  CHECK(explain(fixture, "c")
            .says("1 message waits, the oldest since T+0, topic 't': 100 messages are in flight, "
                  "and more "
                  "would exceed limits.outbox_bytes."));
}

TEST_CASE("a topic that the ACL denies is said to be denied, and what it has cost") {
  Policy policy{Anonymous::everywhere, {}, {}};
  policy.acl = std::make_shared<const Acl>(*Acl::parse("topic readwrite a/#\ntopic write #\n"));
  Fixture fixture(quiet(), std::move(policy));
  Client& client = fixture.join(v5("c", 100));
  client.subscribe("+/x", 1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("b/x", "x", 1);
  const Explained told = explain(fixture, "c", "b/x");
  CHECK(told.rows.back() == "dropped b/x (not_authorized)");
  CHECK(told.says(
      "At least 1 message was dropped (not_authorized), the last at T+0: the ACL denies the "
      "topic to the client."));
  CHECK(told.says("But the ACL denies 'b/x' to the client: it is dropped."));
}

TEST_CASE("of a client that is away it is not said to be denied what its next login may grant") {
  Policy policy{Anonymous::everywhere, {}, {}};
  policy.acl = std::make_shared<const Acl>(*Acl::parse("topic deny secret\n"));
  policy.uses_http = true;  // The answer may have roles.
  Fixture fixture(quiet(), std::move(policy));
  fixture.join(v5("c", 100)).disconnect();
  CHECK(snapshot_client(fixture.context(), "c", "a", fixture.now).may_receive == true);
  CHECK(snapshot_client(fixture.context(), "c", "secret", fixture.now).may_receive == false);
}

TEST_CASE("expired and purged messages are told with their reason, many as one row") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 1'000));
  client.subscribe("t", 1);
  client.disconnect();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 3; ++i)
    publisher.publish(with(message("t", "x", 1), PropertyId::message_expiry_interval, 10U));
  fixture.advance(20s);
  fixture.join(v5("c", 1'000));
  const Explained told = explain(fixture, "c");
  CHECK(told.rows.back() == "dropped t (expired, and 2 more) log");
  CHECK(told.says(
      "At least 3 messages were dropped (expired), the last at T+20: their Message Expiry "
      "Interval or mqtt.message_expiry ran out before delivery."));
}

TEST_CASE("who never subscribed to the topic, and who was never here, is told so") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  CHECK(explain(fixture, "c").says("It has no subscriptions: nothing is sent to it."));
  client.subscribe("a/#");
  CHECK(explain(fixture, "c", "b")
            .says("Its only subscription does not match 'b', so it does not get this topic."));
  CHECK(explain(fixture, "nobody").sentences ==
        Lines{"The client 'nobody' has no session, and it is "
              "neither in the log nor in the recent events: it "
              "has never connected, or not in the period that was searched."});
}

TEST_CASE("a session id that is used again is nobody else's history, in the ring and in the log") {
  Fixture fixture;
  Client& first = fixture.join(v5("first", 100));
  first.subscribe("of/first", 1);
  first.send(mqtt::Disconnect{mqtt::ReasonCode::success, {}});
  fixture.advance(200s);
  Client& second = fixture.join(v5("second", 100));
  second.subscribe("of/second", 1);
  CHECK(explain(fixture, "second").rows ==
        Lines{"session opened log", "SUBSCRIBE (of/second) log"});
  const Explained told = explain(fixture, "first");
  CHECK(told.rows.front() == "session opened log");
  CHECK(told.rows.back() == "session ended log");
  CHECK(
      told.says("The client 'first' has no session: it ended at T+100; what is published now is "
                "not kept for it."));
  fixture.restart();
  CHECK(explain(fixture, "first").rows == Lines{"session opened log", "SUBSCRIBE (of/first) log",
                                                "disconnected log", "session ended log"});
}

TEST_CASE("a client that is back has missed what came while it had no session") {
  Fixture fixture;
  Client& client = fixture.join(v5("scanner"));
  client.subscribe("orders", 1);
  CHECK(explain(fixture, "scanner").sentences.size() == 2);
  client.disconnect();
  fixture.advance(20s);
  Client& back = fixture.join(v5("scanner"));
  back.subscribe("orders", 1);
  const Explained explained = explain(fixture, "scanner");
  CHECK(explained.sentences.at(1).starts_with(
      "It was away from T+0 to T+20. Messages published meanwhile were not kept"));
  // It replaces its own connection.
  fixture.join(v5("scanner")).subscribe("orders", 1);
  CHECK(explain(fixture, "scanner").sentences.size() == 2);
}

TEST_CASE("a client that shares a subscription gets only a part of the messages") {
  Fixture fixture;
  fixture.join(v5("archive")).subscribe("$share/store/hall/#", 1);
  CHECK(explain(fixture, "archive").sentences.size() == 2);
  fixture.join(v5("test-pc")).subscribe("$share/store/hall/#", 1);
  CHECK(
      explain(fixture, "archive")
          .says("It gets only a part of 'hall/#': it shares this subscription "
                "('$share/store/hall/#') with 'test-pc', and each message goes to one of them. If "
                "it should get all, give it a subscription of its own."));
}

TEST_CASE("a client that is refused is told why it is not here") {
  Fixture fixture(quiet(), {Anonymous::nowhere, {}, {}});
  fixture.connect(v5("c"));
  const Explained told = explain(fixture, "c");
  REQUIRE(told.rows.size() == 1);
  CHECK(told.rows.front().starts_with("CONNECT refused (Not authorized: "));
  CHECK(told.sentences.front().starts_with(
      "The client 'c' has no session: its CONNECT was refused at T+0, Not authorized: "));
}

TEST_CASE("each drop and visit is counted once, however much of it the History still has") {
  for (const std::size_t history_size : {4U, 16U, 64U, 1'024U}) {
    Config config = quiet();
    config.limits.max_queued_messages = 2;
    config.queue_full.usual = QueueFull::drop_oldest;
    Fixture fixture(config);
    fixture.context().telemetry.history = History(history_size);
    fixture.join(v5("visitor")).disconnect();
    Client& away = fixture.join(v5("away", 1'000));
    away.subscribe("#", 1);
    away.lose();
    Client& publisher = fixture.join(v5("p"));
    for (int i = 0; i < 32; ++i) {
      publisher.publish("t/" + std::to_string(i % 3), "x", 1);
      fixture.advance(1ms);
    }
    CAPTURE(history_size);
    const Lines notes = explain(fixture, "away").sentences;
    CHECK(std::any_of(notes.begin(), notes.end(), [](const std::string& note) {
      return note.starts_with("At least 30 messages were dropped (queue_full)");
    }));
    CHECK(explain(fixture, "visitor").rows.size() == 3);
  }
}

TEST_CASE("a departure before the newest connect is not the last one") {
  Fixture fixture;
  fixture.join(v5("c")).disconnect();
  fixture.advance(5s);
  fixture.join(v5("c"));
  const auto rows = merge_timeline(
      {}, recorded(fixture, timeline::Kind::connected, timeline::Kind::disconnected));
  const std::string note = explain_client(ClientSnapshot(), rows, show).front();
  CHECK(note.find("left at") == std::string::npos);
  CHECK(note.find("It connected at T+5") != std::string::npos);
}

TEST_CASE("a departure that is logged after an outage says when the service ended") {
  const timeline::Entry outage{
      .at = Instant{100'000}, .kind = timeline::Kind::outage, .data = R"({"downtime_ms":30400})"};
  for (const int seconds : {-5, 30, 60}) {
    HistoryRow row;
    row.at = outage.at + Seconds(seconds);
    row.kind = HistoryKind::suspended;
    const std::string detail = detail_of(merge_timeline({row}, {outage}).at(0));
    CHECK((detail.find("about 30.0 s earlier") != std::string::npos) == (seconds == 30));
  }
}
