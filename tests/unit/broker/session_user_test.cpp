// A session belongs to the user that opened it, and its messages to those that may read them.
#include "tests/unit/broker/fixture.hpp"

#include <memory>
#include <string>
#include <utility>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

// Connects as a user whose certificate says so; empty: an anonymous client.
Client& connect_as(Fixture& fixture, const std::string& user, mqtt::Connect packet) {
  Origin origin;
  if (!user.empty()) origin.transport = certified_user(user);
  Client& client = fixture.open(std::move(origin));
  client.send(std::move(packet));
  return client;
}

Client& join_as(Fixture& fixture, const std::string& user, mqtt::Connect packet) {
  Client& client = connect_as(fixture, user, std::move(packet));
  REQUIRE(client.take<mqtt::Connack>().reason == mqtt::ReasonCode::success);
  return client;
}

std::string answer_to(Fixture& fixture, const std::string& user, mqtt::Connect packet) {
  return connect_as(fixture, user, std::move(packet)).next();
}

Policy with_rules(const char* rules) {
  auto acl = Acl::parse(rules);
  REQUIRE(acl);
  return {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)};
}

}  // namespace

TEST_CASE("the client id of another user gives neither its session nor a right to end it") {
  Fixture fixture;
  Client& alice = join_as(fixture, "alice", v5("sensor", 1'000));
  alice.subscribe("plan", 1);
  alice.lose();
  fixture.join(v5("publisher")).publish("plan", "secret", 1);
  for (const bool clean : {false, true}) {
    CHECK(answer_to(fixture, "bob", v5("sensor", 1'000, clean)) == "CONNACK 0x87");
    CHECK(answer_to(fixture, "", v5("sensor", 1'000, clean)) == "CONNACK 0x87");
  }
  const auto advice = [&] {
    return fixture.context().telemetry.notes.problems.open(ProblemKind::refused).at(0).detail;
  };
  CHECK(advice().ends_with("'tandemqctl sessions delete' ends it"));
  Client& again = connect_as(fixture, "alice", v5("sensor", 1'000));
  CHECK(again.next() == "CONNACK present");
  CHECK(again.next() == "plan secret q1 #1");
  CHECK(answer_to(fixture, "bob", v5("sensor")) == "CONNACK 0x87");
  CHECK(advice().ends_with("give each device its own id"));
  CHECK_FALSE(again.closed());
}

TEST_CASE("the session of an anonymous client is open to all, and then belongs to its user") {
  Fixture fixture;
  connect_as(fixture, "", v5("sensor", 1'000)).lose();
  connect_as(fixture, "alice", v5("sensor", 1'000)).lose();
  CHECK(answer_to(fixture, "bob", v5("sensor", 1'000)) == "CONNACK 0x87");
}

TEST_CASE("a user has as many persistent sessions as limits.sessions_per_user says") {
  Config config = quiet();
  config.limits.sessions_per_user = 1;
  Fixture fixture(config);
  connect_as(fixture, "alice", v5("a", 1'000)).lose();
  CHECK(answer_to(fixture, "alice", v5("b", 1'000)) == "CONNACK 0x97");
  CHECK(answer_to(fixture, "alice", v5("a", 1'000)) == "CONNACK present");
  CHECK(answer_to(fixture, "bob", v5("b", 1'000)) == "CONNACK");
  for (const char* client : {"c", "d"})
    CHECK(answer_to(fixture, "", v5(client, 1'000)) == "CONNACK");
  fixture.restart();
  CHECK(answer_to(fixture, "alice", v5("e", 1'000)) == "CONNACK 0x97");
}

TEST_CASE("a will that waits is not taken back by another user") {
  Fixture fixture;
  connect_as(fixture, "alice", with_will(v5("sensor"), will("w", "gone")));
  fixture.restart();
  CHECK(answer_to(fixture, "bob", v5("sensor")) == "CONNACK 0x87");
  Client& watcher = fixture.join(v5("watcher"));
  watcher.subscribe("w");
  fixture.advance(35s);
  CHECK(watcher.next() == "w gone");
  CHECK(answer_to(fixture, "bob", v5("sensor")) == "CONNACK");
}

TEST_CASE("users that share a client id get only what each may read, also when it is sent again") {
  Config config = quiet();
  config.auth.sessions_by_user = false;
  Fixture fixture(config, with_rules("topic write #\nuser alice\ntopic read #\n"
                                     "user bob\ntopic read public\n"));
  Client& alice = join_as(fixture, "alice", v5("sensor", 1'000));
  alice.subscribe("#", 1);
  Client& publisher = fixture.join(v5("publisher"));
  publisher.publish("secret", "1", 1);
  publisher.publish("public", "2", 1);
  CHECK(alice.next() == "secret 1 q1 #1");
  CHECK(alice.next() == "public 2 q1 #2");
  alice.lose();
  Client& bob = connect_as(fixture, "bob", v5("sensor", 1'000));
  CHECK(bob.next() == "CONNACK present");
  CHECK(bob.next() == "public 2 q1 #2 dup");
  CHECK(bob.next().empty());
  CHECK(fixture.drops(DropReason::not_authorized) == 1);
}
