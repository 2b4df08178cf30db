#include "broker/clients/denied_subscriptions.hpp"

#include "broker/diagnostics/explain.hpp"
#include "broker/diagnostics/problem_watch.hpp"
#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/packets.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

namespace {

Policy ruled(const std::string& rules) {
  auto acl = Acl::parse(rules);
  REQUIRE(acl);
  return {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)};
}

void reload(Fixture& fixture, const std::string& rules) {
  fixture.primary().broker().reload(quiet(), std::make_shared<const Access>(ruled(rules)),
                                    fixture.now, fixture.primary().effects());
}

const std::string kAll = "topic readwrite #\n";
const std::string kNarrow = kAll + "topic subscribe a/+\n";

}  // namespace

TEST_CASE("a subscription that new rules do not grant gives nothing, and goes on when they do") {
  Fixture fixture(quiet(), ruled(kAll));
  Client& client = fixture.join(v5("c"));
  REQUIRE(client.subscribe("a/#", 1) == ReasonCode::granted_qos1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("a/1", "x");
  CHECK(client.all() == Lines{"a/1 x"});

  reload(fixture, kNarrow);
  publisher.publish("a/1", "y");
  CHECK(client.all().empty());
  CHECK(fixture.drops(DropReason::not_authorized) == 1);

  reload(fixture, kAll);
  publisher.publish("a/1", "z");
  CHECK(client.all() == Lines{"a/1 z"});
}

TEST_CASE("of several subscriptions those that are granted make the delivery") {
  Fixture fixture(quiet(), ruled(kAll));
  Client& client = fixture.join(v5("c"));
  client.subscribe(entry("#", 2), 7);
  client.subscribe(entry("a/+", 1), 8);
  reload(fixture, kNarrow);
  fixture.join(v5("p")).publish("a/1", "x", 2);
  const auto packets = client.drain();
  REQUIRE(packets.size() == 1);
  const auto& message = std::get<mqtt::Publish>(packets.front());
  CHECK(message.qos == mqtt::QoS::at_least_once);
  CHECK(message.properties.list().size() == 1);
  CHECK(message.properties.number(mqtt::PropertyId::subscription_identifier) == 8U);
  CHECK(fixture.drops(DropReason::not_authorized) == 0);
}

TEST_CASE("a shared subscription that is revoked leaves the messages to the others of its group") {
  const std::string both = kAll + "role one\ntopic subscribe b\n";
  Fixture fixture(quiet(),
                  ruled(both + "user anna\ntopic readwrite #\nuser bob\ntopic readwrite #\n"));
  const auto as = [](const char* id, const char* user) {
    mqtt::Connect packet = v5(id);
    packet.user_name = user;
    return packet;
  };
  Client& anna = fixture.join(as("anna", "anna"));
  Client& bob = fixture.join(as("bob", "bob"));
  anna.subscribe("$share/g/a");
  bob.subscribe("$share/g/a");
  Client& publisher = fixture.join(v5("p"));

  reload(fixture, both + "user anna\ntopic readwrite #\nroles one\nuser bob\ntopic readwrite #\n");
  for (int i = 0; i < 4; ++i) publisher.publish("a", "x");
  CHECK(anna.all().empty());
  CHECK(bob.all().size() == 4);

  reload(fixture,
         both + "user anna\ntopic readwrite #\nroles one\nuser bob\ntopic read #\nroles one\n");
  publisher.publish("a", "y");
  CHECK(bob.all().empty());
  CHECK(fixture.drops(DropReason::not_authorized) == 1);
}

TEST_CASE("what is revoked belongs to the login that the session has") {
  Config config = quiet();
  config.auth.sessions_by_user = false;
  Fixture fixture(
      config, ruled(kAll + "user anna\ntopic read #\ntopic subscribe b\nuser bob\ntopic read #\n"));
  const auto as = [](const char* user) {
    mqtt::Connect packet = v5("c", 3600);
    packet.user_name = user;
    return packet;
  };
  Client& publisher = fixture.join(v5("p"));
  fixture.join(as("bob")).subscribe("a/#", 1);
  Client& anna = fixture.join(as("anna"));
  publisher.publish("a/1", "x", 1);
  CHECK(anna.all().empty());
  Client& bob = fixture.join(as("bob"));
  publisher.publish("a/1", "y", 1);
  CHECK(bob.next_acknowledged() == "a/1 y q1 #1");
  fixture.join(as("anna")).lose();
  publisher.publish("a/1", "z", 1);
  CHECK(fixture.state().find_session("c")->outgoing.size() == 0);
  CHECK(fixture.drops(DropReason::not_authorized) == 2);
}

TEST_CASE("an operator sees what is revoked") {
  Fixture fixture(quiet(), ruled(kAll));
  Client& client = fixture.join(v5("c"));
  client.subscribe("a/#");
  client.subscribe("a/+");
  reload(fixture, kNarrow);
  SubscriptionCursor cursor;
  const auto rows = list_subscriptions_of(fixture.context(), "c", cursor);
  REQUIRE(rows.size() == 2);
  CHECK_FALSE(rows[0].granted);
  CHECK(rows[1].granted);
  const auto sentences = explain_subscriptions(
      snapshot_client(fixture.context(), "c", "a/1", fixture.now), "a/1", rows);
  CHECK(sentences.front().find("does not grant it any more") != std::string::npos);
}

TEST_CASE("the audit trail has a line for each subscription that is revoked") {
  Fixture fixture(quiet(), ruled(kAll));
  std::vector<AuditEvent> events;
  fixture.context().telemetry.audit.listen(
      [&](AuditEvent&& event) { events.push_back(std::move(event)); }, true);
  Client& client = fixture.join(v5("c"));
  client.subscribe("a/#");
  reload(fixture, kNarrow);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("a/1", "x");
  publisher.publish("a/1", "x");
  const auto denied = std::count_if(events.begin(), events.end(), [](const AuditEvent& event) {
    return event.kind == AuditEvent::Kind::subscribe_denied && event.topic == "a/#" &&
           event.client_id == "c" && event.cause == "a subscription made before";
  });
  CHECK(denied == 1);
}

TEST_CASE("a denial is reported with its own action, whatever the rules allow afterwards") {
  Fixture fixture(quiet(), ruled(kAll));
  Client& client = fixture.join(v5("c"));
  std::string expected;
  SUBCASE("a refused PUBLISH, and then a rollback of the rules") {
    reload(fixture, "topic read #\n");
    client.publish("a/1", "x");
    reload(fixture, kAll);
    expected = "Is not allowed to publish to 'a/1'.";
  }
  SUBCASE("a withheld message, for a client that may not publish it either") {
    client.subscribe("a/#");
    Client& publisher = fixture.join(v5("a"));
    reload(fixture, "pattern readwrite %c/#\n");
    publisher.publish("a/1", "x");
    expected = "Is not allowed to receive 'a/1'.";
  }
  ProblemWatch().poll(fixture.context(), fixture.now);
  const std::vector<Problem> denials =
      fixture.context().telemetry.notes.problems.open(ProblemKind::denied);
  REQUIRE(denials.size() == 1);
  CHECK(denials[0].subject == "c");
  CHECK(denials[0].count == 1);
  CHECK(finding_of(denials[0]) == expected);
}
