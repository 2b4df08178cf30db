#include "broker/clients/waiting_wills.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;

namespace {

using Lines = std::vector<std::string>;

mqtt::Connect device(const std::string& client_id, bool retain) {
  mqtt::Will offline = will("status", "offline");
  offline.retain = retain;
  return with_will(v311(client_id), offline);
}

Client& monitor(Fixture& fixture) {
  Client& client = fixture.join(v5("monitor"));
  client.subscribe("status");
  return client;
}

Lines explained(Fixture& fixture, std::string_view client_id, std::string_view topic) {
  return explain_wills(fixture.context().telemetry.wills, client_id, topic, {}, Instant::never(),
                       [](std::int64_t) { return std::string("noon"); });
}

}  // namespace

TEST_CASE("a waiting retained will does not replace a newer retained message") {
  for (const char* newer : {"online", ""}) {
    Fixture fixture;
    fixture.join(device("old", true));
    fixture.restart();
    fixture.join(v5("other")).publish(retained("status", newer));
    fixture.restart();  // The drop is in the log.
    Client& watch = monitor(fixture);
    watch.drain();
    fixture.advance(100s);
    CHECK(watch.next().empty());
    CHECK(fixture.state().wills().empty());
  }
}

TEST_CASE("a message that is not retained leaves a waiting will alone") {
  Fixture fixture;
  fixture.join(device("old", true));
  fixture.restart();
  Client& watch = monitor(fixture);
  fixture.join(v5("other")).publish("status", "hello");
  fixture.advance(35s);
  CHECK(watch.all() == Lines{"status hello", "status offline"});
  CHECK(explained(fixture, {}, "status") ==
        Lines{"At noon the will of 'old' on 'status' was published, because the client had not "
              "logged in again after a takeover or a restart."});
}

TEST_CASE("one connection with the same will cancels one waiting will") {
  Fixture fixture;
  for (const char* id : {"a", "b", "c"}) fixture.join(device(id, false));
  fixture.restart();
  Client& watch = monitor(fixture);
  fixture.join(device("c", false));  // Takes back its own will, and no other.
  fixture.join(device("random", false));
  fixture.join(with_will(v311("unlike"), will("status", "gone")));
  fixture.advance(35s);
  CHECK(watch.all() == Lines{"status offline"});
  CHECK(explained(fixture, "a", {}) ==
        Lines{"At noon the will of 'a' on 'status' was dropped, because its user had connected "
              "again with the same will."});
  CHECK(explained(fixture, {}, "status").size() == 3);
  CHECK(explained(fixture, {}, "other").empty());
}

TEST_CASE("a client that returns with another id and is lost again has one will") {
  Fixture fixture;
  fixture.join(device("first", true));
  fixture.restart();
  Client& watch = monitor(fixture);
  fixture.join(device("second", true)).lose();
  CHECK(watch.all() == Lines{"status offline"});
  fixture.advance(100s);
  CHECK(watch.next().empty());
}

TEST_CASE("a client without the right to the topic cannot cancel a will") {
  const auto acl = Acl::parse("topic read #\npattern write status/%c\n");
  Fixture fixture(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(acl.value())});
  fixture.join(with_will(v311("a"), will("status/a", "offline")));
  fixture.restart();
  fixture.join(with_will(v311("b"), will("status/a", "offline")));
  CHECK(fixture.state().wills().contains("a"));
}

TEST_CASE("a retained message that a bridge sends back does not cancel a will") {
  Fixture fixture;
  fixture.join(device("a", true)).publish(retained("status", "online"));
  fixture.restart();
  mqtt::Connect bridge = v311("site");
  bridge.bridge = true;
  fixture.join_trusted(std::move(bridge)).publish(retained("status", "online"));
  fixture.advance(35s);
  CHECK(monitor(fixture).next() == "status offline retain");
}
