#include "broker/diagnostics/inspect.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <set>
#include <string>

using namespace tandemq;

namespace {

// All pages of a list.
template <class Cursor, class List>
auto all_pages(List list) {
  Cursor cursor;
  auto all = list(cursor);
  const auto done = [&] {
    if constexpr (requires { cursor.session; }) {
      return cursor.session.done;
    } else {
      return cursor.done;
    }
  };
  while (!done()) {
    auto page = list(cursor);
    CHECK(page.size() <= kPageRows);
    all.insert(all.end(), page.begin(), page.end());
  }
  return all;
}

}  // namespace

TEST_CASE("the status counts what the broker holds and has done") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 60));
  client.subscribe("t", 1);
  client.disconnect();
  Client& publisher = fixture.join(v311("p"));
  publisher.publish(retained("t", "12345", 1));
  publisher.publish("nowhere", "x", 2);
  fixture.advance(7s);
  const StatusReport status = inspect_status(fixture.context(), fixture.now);
  CHECK(status.uptime == 7'000ms);
  CHECK(status.connections == 1);
  CHECK(status.sessions == 2);
  CHECK(status.subscriptions == 1);
  CHECK(status.retained_count == 1);
  CHECK(status.retained_bytes == 6);
  CHECK(status.queued_count == 1);
  CHECK(status.messages_stored == 1);
  CHECK(status.counters.messages_received[1] == 1);
  CHECK(status.counters.messages_received[2] == 1);
  CHECK(status.dropped == 0);
}

TEST_CASE("drops are counted by reason in the status") {
  Config config;
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::drop_newest;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c", 60));
  client.subscribe("t", 1);
  client.disconnect();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 3; ++i) publisher.publish("t", "x", 1);
  const StatusReport status = inspect_status(fixture.context(), fixture.now);
  CHECK(status.drops[static_cast<std::size_t>(DropReason::queue_full)] == 2);
  CHECK(status.dropped == 2);
}

TEST_CASE("a client shows who it is and what it has done") {
  Fixture fixture;
  Origin origin;
  origin.address = "192.0.2.1:5";
  origin.listener = "mqtt://0.0.0.0:1883";
  Client& client = fixture.open(std::move(origin));
  mqtt::Connect connect = v5("c", 60);
  connect.keep_alive_s = 30;
  client.send(std::move(connect));
  client.all();
  client.subscribe("a");
  client.subscribe("b");
  client.publish("a", "x");
  const auto report = inspect_client(fixture.context(), "c");
  REQUIRE(report);
  CHECK(report->client_id == "c");
  CHECK(report->address == "192.0.2.1:5");
  CHECK(report->listener == "mqtt://0.0.0.0:1883");
  CHECK(report->protocol == "5.0");
  CHECK(report->connected_at == fixture.now);
  CHECK(report->keep_alive_s == 30);
  CHECK(report->session_expiry_s == 60);
  CHECK(report->subscriptions == 2);
  CHECK(report->received_count == 1);
  CHECK(report->sent_count == 1);
  CHECK_FALSE(report->blocked);
}

TEST_CASE("clients list only those that are connected, sessions list all") {
  Fixture fixture;
  fixture.join(v5("here"));
  fixture.join(v5("away", 60)).disconnect();
  fixture.open();  // Has not said CONNECT.
  const auto clients = all_pages<SessionCursor>(
      [&](SessionCursor& cursor) { return list_clients(fixture.context(), cursor); });
  REQUIRE(clients.size() == 1);
  CHECK(clients[0].client_id == "here");
  const auto sessions = all_pages<SessionCursor>(
      [&](SessionCursor& cursor) { return list_sessions(fixture.context(), cursor); });
  REQUIRE(sessions.size() == 2);
  CHECK(sessions[0].connected);
  CHECK_FALSE(sessions[0].persistent);
  CHECK_FALSE(sessions[1].connected);
  CHECK(sessions[1].persistent);
  CHECK(sessions[1].expires_at == fixture.now + 60s);
  CHECK_FALSE(inspect_client(fixture.context(), "away").has_value());
  CHECK(inspect_session(fixture.context(), "away").has_value());
  CHECK_FALSE(inspect_session(fixture.context(), "nobody").has_value());
}

TEST_CASE("a list of more than a page comes in pages, each session once") {
  Fixture fixture;
  constexpr std::size_t kSessions = 1'200;
  fixture.batch([&] {
    for (std::size_t i = 0; i < kSessions; ++i) fixture.open().send(v5("c" + std::to_string(i)));
  });
  fixture.advance(100ms);  // They are served one group after the other.
  SessionCursor cursor;
  CHECK(list_sessions(fixture.context(), cursor).size() == kPageRows);
  CHECK_FALSE(cursor.done);
  CHECK(list_sessions(fixture.context(), cursor).size() == kSessions - kPageRows);
  CHECK(cursor.done);
  CHECK(list_sessions(fixture.context(), cursor).empty());
}

TEST_CASE("subscriptions are listed with their options, of all clients and of one") {
  Fixture fixture;
  Client& client = fixture.join(v5("one"));
  mqtt::SubscribeEntry wanted = entry("a/+", 2);
  wanted.no_local = true;
  client.subscribe(wanted, 9);
  fixture.join(v5("two")).subscribe("$share/g/b", 1);
  const auto all = all_pages<SubscriptionCursor>(
      [&](SubscriptionCursor& cursor) { return list_subscriptions(fixture.context(), cursor); });
  REQUIRE(all.size() == 2);
  CHECK(all[0].client_id == "one");
  CHECK(all[0].filter == "a/+");
  CHECK(all[0].identifier == 9);
  CHECK(all[0].options.qos == 2);
  CHECK(all[0].options.no_local);
  CHECK(all[1].filter == "$share/g/b");
  SubscriptionCursor cursor;
  CHECK(list_subscriptions_of(fixture.context(), "two", cursor).size() == 1);
  CHECK(cursor.session.done);
  CHECK(list_subscriptions_of(fixture.context(), "nobody", cursor).empty());
}

TEST_CASE("a page of subscriptions may end within a session and goes on there") {
  Fixture fixture;
  constexpr std::size_t kEach = 700;
  fixture.batch([&] {
    for (const char* client_id : {"one", "two"}) {
      Client& client = fixture.open();
      client.send(v5(client_id));
      mqtt::Subscribe packet{1, {}, {}};
      for (std::size_t i = 0; i < kEach; ++i)
        packet.entries.push_back(entry("t/" + std::to_string(i)));
      client.send(std::move(packet));
    }
  });
  fixture.advance(0ms);
  std::set<std::string> seen;
  for (const auto& row : all_pages<SubscriptionCursor>([&](SubscriptionCursor& cursor) {
         return list_subscriptions(fixture.context(), cursor);
       }))
    seen.insert(row.client_id + " " + row.filter);
  CHECK(seen.size() == 2 * kEach);
}

TEST_CASE("retained messages are listed by filter") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  for (const char* topic : {"a/1", "a/2", "b"}) publisher.publish(retained(topic, "x"));
  TopicCursor cursor;
  const auto found = list_retained(fixture.context(), "a/#", cursor);
  REQUIRE(found.size() == 2);
  CHECK(found[0]->topic == "a/1");
  CHECK(found[0]->publisher == "p");
  CHECK(cursor.done);
}

TEST_CASE("a peek shows what is in flight and what waits, and takes nothing out") {
  Config config;
  config.limits.max_inflight = 1;
  Fixture fixture(config);
  fixture.join(v5("c", 60)).subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (const char* payload : {"1", "2", "3"}) publisher.publish("t", payload, 1);
  const Session& session = *fixture.state().find_session("c");
  const auto all = peek_queue(session, 0, 10);
  REQUIRE(all.size() == 3);
  CHECK(all[0].phase == DeliveryPhase::sent);
  CHECK(all[0].packet_id == 1);
  CHECK(all[1].phase == DeliveryPhase::queued);
  CHECK(all[2].message->payload == "3");
  CHECK(peek_queue(session, 0, 2).size() == 2);
  CHECK(peek_queue(session, 2, 10).size() == 1);
  CHECK(peek_queue(session, 99, 10).empty());
  CHECK(session.outgoing.size() == 3);
}
