#include "broker/clients/will.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <algorithm>

using namespace tandemq;
using mqtt::PropertyId;
using mqtt::QoS;
using mqtt::ReasonCode;

namespace {

Client& watcher(Fixture& fixture) {
  Client& watch = fixture.join(v5("watch"));
  watch.subscribe("w/#", 2);
  return watch;
}

}  // namespace

TEST_CASE(
    "[MQTT-3.1.2-7, MQTT-3.1.2-8] the will is stored and published when the connection is lost") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  Client& client = fixture.join(with_will(v5("c"), will("w/c", "dead")));
  CHECK(fixture.state().wills().size() == 1);
  client.lose();
  CHECK(watch.next() == "w/c dead");
  CHECK(fixture.state().wills().empty());  // [MQTT-3.1.2-10]
}

TEST_CASE("a will that limits.max_retained_messages does not allow is published, not retained") {
  Config config = quiet();
  config.limits.max_retained_messages = 1;
  Fixture fixture(config);
  Client& watch = watcher(fixture);
  for (const char* const name : {"c1", "c2"}) {
    mqtt::Will kept = will(std::string("w/") + name, "dead");
    kept.retain = true;
    fixture.join(with_will(v5(name), std::move(kept))).lose();
    CHECK(watch.next() == std::string("w/") + name + " dead");
  }
  CHECK(fixture.state().retained_topics().size() == 1);
}

TEST_CASE("[MQTT-3.1.2-12] the will is published with its QoS") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  mqtt::Will exactly = will("w/c", "dead");
  exactly.qos = QoS::exactly_once;
  fixture.join(with_will(v5("c"), std::move(exactly))).lose();
  CHECK(watch.next() == "w/c dead q2 #1");
}

TEST_CASE("[MQTT-3.1.2-14, -15] Will Retain 0 is not kept, 1 is kept") {
  Fixture fixture;
  fixture.join(with_will(v5("c"), will("w/c", "dead"))).lose();
  mqtt::Will kept = will("w/d", "dead");
  kept.retain = true;
  fixture.join(with_will(v5("d"), std::move(kept))).lose();
  CHECK(fixture.state().retained_topics().size() == 1);
  CHECK(watcher(fixture).next() == "w/d dead retain");
}

TEST_CASE("a will of keep alive time-out is published") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  mqtt::Connect packet = with_will(v311("c"), will("w/c", "silent"));
  packet.keep_alive_s = 2;
  fixture.join(std::move(packet));
  fixture.advance(3'000ms);
  CHECK(watch.next() == "w/c silent");
}

TEST_CASE("the will waits for its delay") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c", 60), will("w/c", "dead", 3))).lose();
  fixture.advance(2'999ms);
  CHECK(watch.next().empty());
  fixture.advance(1ms);
  CHECK(watch.next() == "w/c dead");
}

TEST_CASE("[MQTT-3.1.3-9] a client that is back within the delay takes its will back") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c", 60), will("w/c", "dead", 3))).lose();
  fixture.advance(2s);
  fixture.join(v5("c", 60));
  fixture.advance(10s);
  CHECK(watch.next().empty());
  CHECK(fixture.state().wills().empty());
}

TEST_CASE("the end of the session comes before the delay") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c"), will("w/c", "at once", 5))).lose();
  CHECK(watch.next() == "w/c at once");
  fixture.join(with_will(v5("d", 2), will("w/d", "with it", 5))).lose();
  fixture.advance(1'999ms);
  CHECK(watch.next().empty());
  fixture.advance(1ms);
  CHECK(watch.next() == "w/d with it");
  CHECK(watch.next().empty());
}

TEST_CASE("a will delay of 0xFFFFFFFF waits for the end of the session") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c", 10), will("w/c", "dead", UINT32_MAX))).lose();
  fixture.advance(9s);
  CHECK(watch.next().empty());
  fixture.advance(1s);
  CHECK(watch.next() == "w/c dead");
}

TEST_CASE("Clean Start ends the session, so a will that waits is published now") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c", 60), will("w/c", "old", 30))).lose();
  fixture.join(v5("c", 60, true));
  CHECK(watch.next() == "w/c old");
}

TEST_CASE("a take-over publishes a will without delay and takes back one with delay") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c", 60), will("w/c", "now")));
  fixture.join(with_will(v5("c", 60), will("w/c", "later", 30)));
  CHECK(watch.next() == "w/c now");
  fixture.join(v5("c", 60));
  fixture.advance(100s);
  CHECK(watch.next().empty());
}

TEST_CASE("a will replaces the one of the connection before") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c", 60), will("w/c", "first", 5))).lose();
  fixture.join(with_will(v5("c", 60), will("w/c", "second"))).lose();
  fixture.advance(10s);
  CHECK(watch.all() == std::vector<std::string>{"w/c second"});
}

TEST_CASE("the properties of a will go to its receivers, in order") {
  Fixture fixture;
  Client& watch = watcher(fixture);
  mqtt::Will rich = will("w/c", "dead", 0);
  rich.properties.add_user("k", "1");
  rich.properties.add(PropertyId::content_type, "text/plain");
  rich.properties.add(PropertyId::message_expiry_interval, 30U);
  rich.properties.add(PropertyId::response_topic, "r");
  rich.properties.add_user("k", "0");
  fixture.join(with_will(v5("c"), std::move(rich))).lose();
  const auto received = watch.take<mqtt::Publish>();
  CHECK(received.properties.number(PropertyId::message_expiry_interval) == 30);
  CHECK(*received.properties.text(PropertyId::content_type) == "text/plain");
  CHECK(*received.properties.text(PropertyId::response_topic) == "r");
  std::string users;
  for (const mqtt::Property& property : received.properties.list())
    if (property.id == PropertyId::user_property) users += property.text + property.value;
  CHECK(users == "k1k0");
}

TEST_CASE("the expiry of a will counts from when it is published") {
  Fixture fixture;
  Client& sleeper = fixture.join(v5("sleeper", 1'000));
  sleeper.subscribe("w/#", 1);
  sleeper.lose();
  mqtt::Will short_lived = will("w/c", "dead", 20);
  short_lived.qos = QoS::at_least_once;
  short_lived.properties.add(PropertyId::message_expiry_interval, 10U);
  fixture.join(with_will(v5("c", 60), std::move(short_lived))).lose();
  fixture.advance(25s);
  CHECK(fixture.join(v5("sleeper", 1'000)).next() == "w/c dead q1 #1 expiry=5");
}

TEST_CASE(
    "[MQTT-3.2.2-12, MQTT-3.2.2-13] a will that the server cannot take is refused with CONNECT") {
  Config config;
  config.limits.max_qos = 1;
  config.mqtt.retain_available = false;
  Fixture fixture(config);
  mqtt::Will exactly = will("w", "x");
  exactly.qos = QoS::exactly_once;
  CHECK(fixture.connect(with_will(v5("a"), std::move(exactly))).next() == "CONNACK 0x9B");
  mqtt::Will kept = will("w", "x");
  kept.retain = true;
  CHECK(fixture.connect(with_will(v5("b"), std::move(kept))).next() == "CONNACK 0x9A");
  CHECK(fixture.connect(with_will(v5("c"), will("$SYS/x", "x"))).next() == "CONNACK 0x90");
  CHECK(fixture.state().session_count() == 0);
  CHECK(fixture.state().wills().empty());
}

TEST_CASE("a bridge leaves its state as a will") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("$SYS/#");
  fixture.join(with_will(v311("site"), will("$SYS/broker/connection/site/state", "0"))).lose();
  CHECK(watch.next() == "$SYS/broker/connection/site/state 0");
}

TEST_CASE("MQTT 3: a client whose will cannot be taken is connected without it") {
  Config config = quiet();
  Fixture fixture(config);
  std::vector<std::string> log;
  fixture.context().telemetry.audit.listen([&](AuditEvent&& event) { log.push_back(event.cause); },
                                           false);
  fixture.join(with_will(v311("c"), will("$SYS/x", "x")));
  CHECK(fixture.state().wills().empty());
  CHECK(fixture.drops(DropReason::refused) == 1);
  REQUIRE(log.size() == 1);
  CHECK(log[0].find("left a will for '$SYS/x'") != std::string::npos);
  config.mqtt.refused_publish = "close";
  Fixture strict(config);
  CHECK(strict.connect(with_will(v311("c"), will("$SYS/x", "x"))).next() == "CONNACK 0x87");
}

TEST_CASE("a will without the right to publish is dropped and counted") {
  auto acl = Acl::parse("topic read #\n");
  REQUIRE(acl);
  Fixture fixture(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)});
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c"), will("w/c", "dead"))).lose();
  CHECK(watch.next().empty());
  CHECK(fixture.drops(DropReason::not_authorized) == 1);
}

TEST_CASE("without a grace period a will is published by the next process when it is due") {
  Config config = quiet();
  config.mqtt.will_grace = 0s;
  Fixture fixture(config);
  Client& sleeper = fixture.join(v5("sleeper", 1'000));
  sleeper.subscribe("w/#", 1);
  sleeper.lose();
  mqtt::Will certain = will("w/volatile", "dead", 30);
  certain.qos = QoS::at_least_once;
  fixture.join(with_will(v5("volatile"), certain));
  certain.topic = "w/durable";
  fixture.join(with_will(v5("durable", 60), certain));
  fixture.restart();
  // The session of the first has ended with the process, and so has its delay.
  Client& again = fixture.join(v5("sleeper", 1'000));
  CHECK(again.next() == "w/volatile dead q1 #1");
  CHECK(again.next().empty());
  fixture.advance(30s);
  CHECK(again.next() == "w/durable dead q1 #2");
}

TEST_CASE("after a takeover the wills of clients that do not come back are published once") {
  Fixture fixture;
  Client& sleeper = fixture.join(v5("sleeper", 1'000));
  sleeper.subscribe("w/#", 1);
  mqtt::Will last = will("w/lasting", "dead");
  last.qos = QoS::at_least_once;
  fixture.join(with_will(v5("lasting", 60), last));
  last.topic = "w/volatile";
  fixture.join(with_will(v5("volatile"), last));
  last.topic = "w/brief";
  fixture.join(with_will(v5("brief", 1), last));  // Its session ends within the grace period.
  for (const char* back : {"x", "y", "z"}) fixture.join(with_will(v5(back, 60), last));
  fixture.restart();
  fixture.advance(5s);
  fixture.join(v5("x", 60));
  fixture.join(v5("y", 60, true));
  fixture.join(v5("z"));
  Client& dashboard = fixture.join(v5("sleeper", 1'000));
  fixture.advance(29'999ms);
  CHECK(dashboard.next().empty());
  fixture.advance(1ms);
  std::vector<std::string> wills;
  for (std::string received = dashboard.next_acknowledged(); !received.empty();
       received = dashboard.next_acknowledged())
    wills.push_back(received.substr(0, received.find(' ')));
  std::sort(wills.begin(), wills.end());
  CHECK(wills == std::vector<std::string>{"w/brief", "w/lasting", "w/volatile"});
  fixture.advance(100s);
  CHECK(dashboard.next().empty());
}

TEST_CASE("a Will Delay that is longer than the grace period holds") {
  Fixture fixture;
  fixture.join(with_will(v5("c", 60), will("w/c", "dead", 40)));
  fixture.restart();
  Client& watch = watcher(fixture);
  fixture.advance(39'999ms);
  CHECK(watch.next().empty());
  fixture.advance(1ms);
  CHECK(watch.next() == "w/c dead");
}

TEST_CASE("a second takeover within the grace period begins a new one, and keeps a longer delay") {
  Fixture fixture;
  fixture.join(with_will(v5("soon", 60), will("w/soon", "dead")));
  fixture.join(with_will(v5("late", 60), will("w/late", "dead", 50)));
  fixture.restart();
  fixture.advance(10s);
  fixture.restart();
  Client& watch = watcher(fixture);
  fixture.advance(34'999ms);
  CHECK(watch.next().empty());
  fixture.advance(1ms);
  CHECK(watch.next() == "w/soon dead");
  fixture.advance(5s);
  CHECK(watch.next() == "w/late dead");
}

TEST_CASE("the will of a client that is lost after the takeover does not wait") {
  Fixture fixture;
  fixture.restart();
  Client& watch = watcher(fixture);
  fixture.join(with_will(v5("c", 60), will("w/c", "dead"))).lose();
  CHECK(watch.next() == "w/c dead");
}
