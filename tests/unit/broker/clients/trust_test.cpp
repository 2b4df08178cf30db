#include "broker/clients/trust.hpp"

#include "config/rule_text.hpp"
#include "mqtt/via.hpp"
#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::ReasonCode;

namespace {

mqtt::Connect claiming(std::string_view client_id) {
  mqtt::Connect connect = v5(client_id, 1'000);
  connect.properties.add_user(mqtt::kBridgeProperty, "1");
  return connect;
}

mqtt::Publish stamped(mqtt::Publish packet, std::string_view via) {
  packet.properties.add_user(mqtt::kViaProperty, via);
  return packet;
}

// A client whose certificate names `user`; without one it is anonymous.
Client& connect_as(Fixture& fixture, const std::string& user, mqtt::Connect connect) {
  Origin origin;
  origin.address = "127.0.0.1:5000";
  if (!user.empty()) origin.transport = certified_user(user);
  Client& client = fixture.open(origin);
  client.send(std::move(connect));
  client.connack = client.take<mqtt::Connack>();
  return client;
}

void reload_trust(Fixture& fixture, std::string_view rule) {
  Config config = quiet();
  config.trust_rules = {*parse_trust_rule(rule)};
  fixture.primary().broker().reload(config, fixture.context().policy.access, fixture.now,
                                    fixture.primary().effects());
  fixture.settle();
}

int count_received(Client& client) {
  int count = 0;
  while (!client.next_acknowledged().empty()) ++count;
  return count;
}

// Publishes at `entry` whatever `exit` receives. Returns the rounds until that stops, up to 1,000.
int run_ring(Fixture& fixture, Client& entry, Client& exit, std::string_view topic) {
  exit.subscribe(topic, 1);
  fixture.join(v5("starter")).publish(topic, "x", 1);
  int rounds = 0;
  for (; rounds < 1'000 && !exit.next_acknowledged().empty(); ++rounds)
    entry.publish(topic, "x", 1);
  return rounds;
}

}  // namespace

TEST_CASE("an address rule trusts a relayed client, unless that address is a loopback address") {
  for (const std::string host : {"192.0.2.7", "127.0.0.1"}) {
    Fixture fixture;
    reload_trust(fixture, "bridge address " + host);
    Origin origin;
    origin.address = host + ":5000";
    origin.loopback = true;  // Only so that the anonymous login succeeds.
    origin.relayed = true;
    Client& client = fixture.open(origin);
    client.send(claiming("far"));
    CHECK(client.take<mqtt::Connack>().reason == ReasonCode::success);
    CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::untrusted_bridge,
                                                             "far") == (host == "127.0.0.1"));
  }
}

TEST_CASE("a ring without MQTT 5 is cut, whichever of its bridges are trusted") {
  for (const bool trusts_entry : {false, true})
    for (const bool trusts_exit : {false, true}) {
      Fixture fixture;
      Client& in =
          trusts_entry ? fixture.join_trusted(claiming("in")) : fixture.join(claiming("in"));
      Client& out =
          trusts_exit ? fixture.join_trusted(claiming("out")) : fixture.join(claiming("out"));
      CHECK(run_ring(fixture, in, out, "t") < 500);
      CHECK(fixture.drops(DropReason::bridge_loop) == 1);
      CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::bridge_loop, "in"));
    }
}

TEST_CASE("a guest that fakes a ring causes no message of others to be dropped") {
  Fixture fixture;
  Client& next = fixture.join_trusted(claiming("next"));
  Client& guest = fixture.join(claiming("guest"));
  SUBCASE("to a trusted bridge") {
    run_ring(fixture, guest, next, "guest");
  }
  SUBCASE("to a second connection of its own") {
    run_ring(fixture, guest, fixture.join(claiming("helper")), "guest");
  }
  REQUIRE(fixture.drops(DropReason::bridge_loop) == 1);
  next.subscribe("t", 1);
  for (Client* edge : {&fixture.join_trusted(claiming("one")), &fixture.join(claiming("two"))})
    for (int i = 0; i < 3; ++i) edge->publish("t", "on", 1);
  CHECK(count_received(next) == 6);
}

TEST_CASE("a guest that fakes a ring through an untrusted bridge withholds nothing from it") {
  Fixture fixture;
  Client& next = fixture.join(claiming("next"));
  run_ring(fixture, fixture.join(claiming("guest")), next, "guest");
  REQUIRE(fixture.drops(DropReason::bridge_loop) == 1);
  next.subscribe("t", 1);
  for (Client* edge : {&fixture.join_trusted(claiming("one")), &fixture.join(claiming("two"))})
    for (int i = 0; i < 3; ++i) edge->publish("t", "on", 1);
  CHECK(count_received(next) == 6);
}

TEST_CASE("a guest that subscribes as a bridge causes no message of others to be dropped") {
  Fixture fixture;
  Client& reader = fixture.join(v5("reader"));
  reader.subscribe("t", 1);
  fixture.join(claiming("guest")).subscribe("t");
  fixture.join(v5("device")).publish("t", "on", 1);
  count_received(reader);
  Client& edge = fixture.join_trusted(claiming("edge"));
  for (int i = 0; i < 300; ++i) {
    edge.publish("t", "on", 1);
    REQUIRE(count_received(reader) == 1);
  }
}

TEST_CASE("a message of an untrusted bridge gets a new identity, and keeps its sites") {
  Fixture fixture;
  Client& next = fixture.join_trusted(claiming("next"));
  next.subscribe("t", 1);
  Client& guest = fixture.join(claiming("guest"));
  const std::string own = fixture.context().sites.own;
  next.publish(stamped(retained("t", "before", 1), mqtt::first_via(fixture.now.ms + 5, 1, "next")));
  const std::string forged = mqtt::first_via(fixture.now.ms + 9'000, 1, "far");
  guest.publish(stamped(retained("t", "x", 1), forged));
  const auto sent = next.take<mqtt::Publish>();
  REQUIRE(sent.properties.list().size() == 1);
  const auto via = mqtt::parse_via(sent.properties.list().back().value);
  CHECK(via->published_ms == fixture.now.ms + 6);  // Just after the value that it replaces.
  CHECK(via->sites == own + " far " + own);
  guest.publish(stamped(message("t", "again", 1), sent.properties.list().back().value));
  CHECK(count_received(next) == 0);
  // The real message with that identity is not mistaken for a repetition.
  fixture.join_trusted(claiming("far")).publish(stamped(retained("t", "x", 1), forged));
  CHECK(count_received(next) == 1);
}

TEST_CASE("a tandemq-via is removed from the messages and wills of ordinary clients") {
  Fixture fixture;
  Client& reader = fixture.join(v5("reader"));  // It may be a broker that passes properties on.
  reader.subscribe("t");
  mqtt::Will last = will("t", "gone");
  last.properties.add_user(mqtt::kViaProperty, "5 1 far");
  Client& device = fixture.join(with_will(v5("device"), last));
  device.publish(stamped(message("t", "x"), "5 1 far"));
  device.lose();
  for (int i = 0; i < 2; ++i) CHECK(reader.take<mqtt::Publish>().properties.empty());
}

TEST_CASE("a claim without the right is a problem with the line to add, until a reload adds it") {
  Fixture fixture;
  Problems& problems = fixture.context().telemetry.notes.problems;
  mqtt::Connect connect = claiming("east");
  connect.keep_alive_s = 600;
  Client& east = connect_as(fixture, "plant7", std::move(connect));
  connect_as(fixture, "", claiming("open"));
  const auto listed = problems.open(ProblemKind::untrusted_bridge);
  REQUIRE(listed.size() == 2);
  CHECK(remedy_of(listed[0]).find("'auth.trust = bridge user plant7'") != std::string::npos);
  CHECK(remedy_of(listed[1]).find("'auth.trust = bridge address 127.0.0.1'") != std::string::npos);
  for (int i = 0; i < 8; ++i) {
    fixture.advance(600s);
    east.send(mqtt::Ping{mqtt::PacketType::pingreq});
  }
  problems.poll(fixture.now);
  CHECK(problems.is_open(ProblemKind::untrusted_bridge, "east"));

  const Connection& connection = *fixture.context().clients.connections.find(east.id());
  reload_trust(fixture, "bridge user plant7");
  problems.poll(fixture.now);
  CHECK(connection.trusted_bridge);
  CHECK_FALSE(problems.is_open(ProblemKind::untrusted_bridge, "east"));
  reload_trust(fixture, "sink user plant7");
  CHECK_FALSE(connection.trusted_bridge);
  CHECK(problems.is_open(ProblemKind::untrusted_bridge, "east"));
}

TEST_CASE("a sink id needs the Unix user of the sink or a rule; a local address is not enough") {
  Fixture fixture;
  constexpr ReasonCode kRefused = ReasonCode::client_identifier_not_valid;
  mqtt::Connect packaged = v5("$sink/a", 100);
  packaged.from_sink_user = true;
  Client& sink = connect_as(fixture, "", std::move(packaged));
  CHECK(sink.connack.reason == ReasonCode::success);
  CHECK(connect_as(fixture, "", v5("$sink/a", 100, true)).connack.reason == kRefused);
  CHECK_FALSE(sink.closed());

  CHECK(connect_as(fixture, "db", v5("$sink/b", 100)).connack.reason == kRefused);
  const auto listed = fixture.context().telemetry.notes.problems.open(ProblemKind::refused);
  REQUIRE(listed.size() == 2);
  CHECK(listed[1].detail.ends_with("'auth.trust = sink user db'"));
  reload_trust(fixture, "sink user db");
  CHECK(connect_as(fixture, "db", v5("$sink/b", 100)).connack.reason == ReasonCode::success);
}

TEST_CASE("the queue of an absent sink keeps its limits when the right is missing") {
  Config config = quiet();
  config.limits.max_queued_messages = 1;
  config.trust_rules.clear();
  Fixture fixture(config);
  mqtt::Connect packaged = v5("$sink/a", 100);
  packaged.from_sink_user = true;
  fixture.join(std::move(packaged)).subscribe("t", 1);
  fixture.restart();
  Client& device = fixture.join(v5("device"));
  for (int i = 0; i < 3; ++i) CHECK(device.publish("t", "x", 1) == ReasonCode::success);
  CHECK(fixture.state().find_session("$sink/a")->outgoing.queued_count() == 3);
}
