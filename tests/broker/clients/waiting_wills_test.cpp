#include "broker/clients/waiting_wills.hpp"

#include "tests/broker/lab.hpp"

using namespace tandemq;

namespace {

using Lines = std::vector<std::string>;

mqtt::Connect device(const std::string& client_id, bool retain) {
  mqtt::Will offline = will("status", "offline");
  offline.retain = retain;
  return with_will(v311(client_id), offline);
}

Client& monitor(Lab& lab) {
  Client& client = lab.join(v5("monitor"));
  client.subscribe("status");
  return client;
}

Lines explained(Lab& lab, std::string_view client_id, std::string_view topic) {
  return explain_wills(lab.context().telemetry.wills, client_id, topic, {}, Instant::never(),
                       [](std::int64_t) { return std::string("noon"); });
}

}  // namespace

TEST_CASE("a waiting retained will does not replace a newer retained message") {
  for (const char* newer : {"online", ""}) {
    Lab lab;
    lab.join(device("old", true));
    lab.restart();
    lab.join(v5("other")).publish(retained("status", newer));
    lab.restart();  // The drop is in the log.
    Client& watch = monitor(lab);
    watch.drain();
    lab.advance(100s);
    CHECK(watch.next().empty());
    CHECK(lab.state().wills().empty());
  }
}

TEST_CASE("a message that is not retained leaves a waiting will alone") {
  Lab lab;
  lab.join(device("old", true));
  lab.restart();
  Client& watch = monitor(lab);
  lab.join(v5("other")).publish("status", "hello");
  lab.advance(35s);
  CHECK(watch.all() == Lines{"status hello", "status offline"});
  CHECK(explained(lab, {}, "status") ==
        Lines{"At noon the will of 'old' on 'status' was published, because the client had not "
              "logged in again after a takeover or a restart."});
}

TEST_CASE("one connection with the same will cancels one waiting will") {
  Lab lab;
  for (const char* id : {"a", "b", "c"}) lab.join(device(id, false));
  lab.restart();
  Client& watch = monitor(lab);
  lab.join(device("c", false));  // Takes back its own will, and no other.
  lab.join(device("random", false));
  lab.join(with_will(v311("unlike"), will("status", "gone")));
  lab.advance(35s);
  CHECK(watch.all() == Lines{"status offline"});
  CHECK(explained(lab, "a", {}) ==
        Lines{"At noon the will of 'a' on 'status' was dropped, because its user had connected "
              "again with the same will."});
  CHECK(explained(lab, {}, "status").size() == 3);
  CHECK(explained(lab, {}, "other").empty());
}

TEST_CASE("a client that returns with another id and is lost again has one will") {
  Lab lab;
  lab.join(device("first", true));
  lab.restart();
  Client& watch = monitor(lab);
  lab.join(device("second", true)).lose();
  CHECK(watch.all() == Lines{"status offline"});
  lab.advance(100s);
  CHECK(watch.next().empty());
}

TEST_CASE("a client without the right to the topic cannot cancel a will") {
  const auto acl = Acl::parse("topic read #\npattern write status/%c\n");
  Lab lab(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(acl.value())});
  lab.join(with_will(v311("a"), will("status/a", "offline")));
  lab.restart();
  lab.join(with_will(v311("b"), will("status/a", "offline")));
  CHECK(lab.state().wills().contains("a"));
}

TEST_CASE("a retained message that a bridge sends back does not cancel a will") {
  Lab lab;
  lab.join(device("a", true)).publish(retained("status", "online"));
  lab.restart();
  mqtt::Connect bridge = v311("site");
  bridge.bridge = true;
  lab.join_trusted(std::move(bridge)).publish(retained("status", "online"));
  lab.advance(35s);
  CHECK(monitor(lab).next() == "status offline retain");
}
