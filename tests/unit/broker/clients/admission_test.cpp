#include "broker/clients/admission.hpp"

#include "config/listeners/listener_url.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <string>

using namespace tandemq;
using mqtt::ReasonCode;

namespace {

LimitsConfig address_limits(std::uint32_t connections, std::uint32_t rate) {
  LimitsConfig limits;
  limits.connections_per_address = connections;
  limits.connect_rate_per_address = rate;
  return limits;
}

std::string v4_address(std::uint32_t number) {
  return "10." + std::to_string(number >> 16U & 0xFFU) + "." +
         std::to_string(number >> 8U & 0xFFU) + "." + std::to_string(number & 0xFFU) + ":1";
}

Origin from(const std::string& address, std::uint16_t listener = 0) {
  Origin origin;
  origin.address = address + ":1";
  origin.listener_number = listener;
  return origin;
}

// The reason of the CONNACK, or of 3.1.1 what stands for it.
ReasonCode refusal(Client& client, mqtt::Connect packet) {
  client.send(std::move(packet));
  REQUIRE(client.closed());
  return client.take<mqtt::Connack>().reason;
}

// A temporary refusal has no CONNACK.
bool is_put_off(Client& client, mqtt::Connect packet) {
  client.send(std::move(packet));
  return client.next() == "closed";
}

Client& enter(Fixture& fixture, const std::string& address, mqtt::Connect packet) {
  Client& client = fixture.open(from(address));
  client.send(std::move(packet));
  CHECK(client.take<mqtt::Connack>().reason == ReasonCode::success);
  return client;
}

mqtt::Connect of_user(mqtt::Connect packet, const std::string& user) {
  packet.user_name = user;
  return packet;
}

std::uint64_t hits(Fixture& fixture, Limit limit) {
  return fixture.context().telemetry.limit_hits.count(limit);
}

void memory(Fixture& fixture, std::uint64_t percent) {
  fixture.primary().broker().check_memory(percent * 1'000, 100'000, fixture.now,
                                          fixture.primary().effects());
  fixture.settle();
}

}  // namespace

TEST_CASE("an address counts without its port, one of IPv6 by its first 64 bits") {
  CHECK(client_network("192.0.2.7:1") == client_network("192.0.2.7:50123"));
  CHECK(client_network("192.0.2.7:1") != client_network("192.0.2.8:1"));
  CHECK(client_network("[::ffff:192.0.2.7]:1") == client_network("192.0.2.7:1"));
  CHECK(client_network("[::ffff:192.0.2.7]:1") != client_network("[::ffff:192.0.2.8]:1"));
  CHECK(client_network("[2001:db8:0:1::1]:1") == client_network("[2001:db8:0:1:ffff::2]:9"));
  CHECK(client_network("[2001:db8:0:1::1]:1") != client_network("[2001:db8:0:2::1]:1"));
  CHECK(client_network("[fe80::1%eth0]:1") == client_network("[fe80::2%eth1]:1"));
  for (const char* none : {"", "unix", "/run/tandemq.sock", "[", "[]:1", "host:1", "1.2.3:4"}) {
    CAPTURE(none);
    CHECK_FALSE(client_network(none).has_value());
  }
}

TEST_CASE("without limits nobody is counted") {
  Admission admission((ListenerLimits(LimitsConfig{})));
  for (int i = 0; i < 100; ++i)
    CHECK(admission.open("192.0.2.7:1", {}, {0}).result == AdmissionResult::uncounted);
  admission.enter("ann", 0);
  CHECK(admission.of_user("ann") == 0);
  CHECK(admission.address_count() == 0);
}

TEST_CASE("an address has as many connections as it may, and eight are told") {
  const LimitsConfig limits = address_limits(2, 0);
  Admission admission((ListenerLimits(limits)));
  const std::string address = "192.0.2.7:1";
  for (int i = 0; i < 2; ++i)
    CHECK(admission.open(address, limits, {0}).result == AdmissionResult::admitted);
  for (std::uint32_t i = 0; i < Admission::kRefusalsMax; ++i) {
    const auto refused = admission.open(address, limits, {0});
    CHECK(refused.result == AdmissionResult::too_many);
    CHECK_FALSE(refused.closed_at_once);
  }
  CHECK(admission.open(address, limits, {0}).closed_at_once);
  CHECK(admission.open("192.0.2.8:1", limits, {0}).result == AdmissionResult::admitted);

  admission.close(address, AdmissionResult::closed_at_once, {0});
  CHECK(admission.open(address, limits, {0}).closed_at_once);
  admission.close(address, AdmissionResult::too_many, {0});
  CHECK_FALSE(admission.open(address, limits, {0}).closed_at_once);
  admission.close(address, AdmissionResult::admitted, {0});
  CHECK(admission.open(address, limits, {0}).result == AdmissionResult::admitted);
  CHECK(admission.open("unix", limits, {0}).result == AdmissionResult::uncounted);
}

TEST_CASE("an address connects as often as it may, however short its connections are") {
  const LimitsConfig limits = address_limits(0, 3);
  Admission admission((ListenerLimits(limits)));
  int let_in = 0;
  for (int ms = 0; ms < 10'000; ++ms) {
    const auto opened = admission.open("192.0.2.7:1", limits, {ms});
    let_in += opened.result == AdmissionResult::admitted ? 1 : 0;
    if (opened.result != AdmissionResult::admitted)
      CHECK(opened.result == AdmissionResult::too_often);
    admission.close("192.0.2.7:1", opened.result, {ms});
  }
  CHECK(let_in == 3 + 3 * 10 - 1);
}

TEST_CASE("addresses without a connection are forgotten, and are never too many") {
  const LimitsConfig limits = address_limits(1, 1);
  Admission admission((ListenerLimits(limits)));
  const std::uint32_t all = Admission::kIdleMax + 1'000;
  for (std::uint32_t i = 0; i < all; ++i) {
    CHECK(admission.open(v4_address(i), limits, {0}).result == AdmissionResult::admitted);
    admission.close(v4_address(i), AdmissionResult::admitted, {0});
  }
  CHECK(admission.address_count() <= Admission::kIdleMax + 1);
  CHECK(admission.open("192.0.2.7:1", limits, {1'000}).result == AdmissionResult::admitted);
  CHECK(admission.address_count() == 1);
}

TEST_CASE("new limits find those who are here") {
  Admission admission((ListenerLimits(LimitsConfig{})));
  const LimitsConfig limits = address_limits(1, 0);
  admission.set_limits(limits);
  CHECK(admission.count("192.0.2.7:1", AdmissionResult::uncounted) == AdmissionResult::admitted);
  CHECK(admission.count("unix", AdmissionResult::uncounted) == AdmissionResult::uncounted);
  CHECK(admission.count("192.0.2.7:2", AdmissionResult::too_many) == AdmissionResult::too_many);
  CHECK(admission.open("192.0.2.7:3", limits, {0}).result == AdmissionResult::too_many);
  admission.close("192.0.2.7:1", AdmissionResult::admitted, {0});
  CHECK(admission.open("192.0.2.7:3", limits, {0}).result == AdmissionResult::admitted);
  admission.set_limits(LimitsConfig{});
  admission.close("192.0.2.7:3", AdmissionResult::admitted, {0});
  CHECK(admission.address_count() == 0);
}

TEST_CASE("users are counted by their name, and who has none is not") {
  LimitsConfig limits;
  limits.connections_per_user = 1;
  Admission admission((ListenerLimits(limits)));
  admission.enter("ann", 0);
  admission.enter("ann", 0);
  admission.enter("bob", 0);
  admission.enter("", 0);
  CHECK(admission.of_user("ann") == 2);
  admission.leave("ann", 0);
  admission.leave("", 0);
  CHECK(admission.of_user("ann") == 1);
  CHECK(admission.of_user("bob") == 1);
  CHECK(admission.of_user("") == 0);
}

TEST_CASE("an address may have so many connections, and no more") {
  Config config = quiet();
  config.limits.connections_per_address = 1;
  Fixture fixture(config);
  Client& first = enter(fixture, "192.0.2.1", v5("a"));
  CHECK(refusal(fixture.open(from("192.0.2.1")), v5("b")) == ReasonCode::quota_exceeded);
  CHECK(refusal(fixture.open(from("192.0.2.1")), v311("b")) == ReasonCode::server_unavailable);
  CHECK(hits(fixture, Limit::connections_per_address) == 2);
  enter(fixture, "192.0.2.2", v5("c"));
  first.lose();
  enter(fixture, "192.0.2.1", v5("b"));
}

TEST_CASE("of many connections that are too many, those beyond eight are closed at once") {
  Config config = quiet();
  config.limits.connections_per_address = 1;
  Fixture fixture(config);
  enter(fixture, "192.0.2.1", v5("a"));
  for (std::uint32_t i = 0; i < Admission::kRefusalsMax; ++i)
    CHECK_FALSE(fixture.open(from("192.0.2.1")).closed());
  Client& beyond = fixture.open(from("192.0.2.1"));
  CHECK(beyond.closed());
  CHECK(beyond.why().find("limits.connections_per_address is reached") != std::string::npos);
  CHECK(beyond.next() == "closed");
}

TEST_CASE("an address that connects too often is refused before its password is looked at") {
  Config config = quiet();
  config.limits.connect_rate_per_address = 2;
  Fixture fixture(config);
  enter(fixture, "192.0.2.1", v5("a")).lose();
  enter(fixture, "192.0.2.1", v5("a")).lose();
  mqtt::Connect login = of_user(v5("a"), "nobody");
  login.password = "wrong";
  CHECK(is_put_off(fixture.open(from("192.0.2.1")), std::move(login)));
  CHECK(is_put_off(fixture.open(from("192.0.2.1")), v311("b")));
  CHECK(hits(fixture, Limit::connect_rate_per_address) == 2);
  enter(fixture, "192.0.2.2", v5("c"));
  fixture.advance(500ms);
  enter(fixture, "192.0.2.1", v5("a"));
}

TEST_CASE(
    "a user may have so many clients; one that connects again does not stand in its own way") {
  Config config = quiet();
  config.limits.connections_per_user = 2;
  Fixture fixture(config);
  Client& a = enter(fixture, "192.0.2.1", of_user(v5("a"), "ann"));
  enter(fixture, "192.0.2.1", of_user(v5("b"), "ann"));
  CHECK(refusal(fixture.open(from("192.0.2.1")), of_user(v5("c"), "ann")) ==
        ReasonCode::quota_exceeded);
  CHECK(refusal(fixture.open(from("192.0.2.1")), of_user(v311("c"), "ann")) ==
        ReasonCode::server_unavailable);
  CHECK(hits(fixture, Limit::connections_per_user) == 2);
  enter(fixture, "192.0.2.1", of_user(v5("a"), "ann"));
  CHECK(a.closed());
  enter(fixture, "192.0.2.1", of_user(v5("d"), "bob"));
  for (const char* nobody : {"e", "f", "g"}) enter(fixture, "192.0.2.1", v5(nobody));
  Client& again = enter(fixture, "192.0.2.1", of_user(v5("b"), "ann"));
  again.disconnect();
  enter(fixture, "192.0.2.1", of_user(v5("c"), "ann"));
}

TEST_CASE("a reload counts those who are connected") {
  Config config = quiet();
  Fixture fixture(config);
  enter(fixture, "192.0.2.1", of_user(v5("a"), "ann"));
  config.limits.connections_per_address = 1;
  config.limits.connections_per_user = 1;
  fixture.primary().broker().reload(config, fixture.context().policy.access, fixture.now,
                                    fixture.primary().effects());
  CHECK(refusal(fixture.open(from("192.0.2.1")), v5("b")) == ReasonCode::quota_exceeded);
  CHECK(refusal(fixture.open(from("192.0.2.2")), of_user(v5("b"), "ann")) ==
        ReasonCode::quota_exceeded);
}

TEST_CASE("a reload without limits lets in a client that was about to be refused") {
  Config config = quiet();
  config.limits.connections_per_address = 1;
  Fixture fixture(config);
  Client& first = enter(fixture, "192.0.2.1", v5("a"));
  Client& second = fixture.open(from("192.0.2.1"));
  config.limits.connections_per_address = 0;
  fixture.primary().broker().reload(config, fixture.context().policy.access, fixture.now,
                                    fixture.primary().effects());
  second.send(v5("a"));
  CHECK(second.take<mqtt::Connack>().reason == ReasonCode::success);
  CHECK(first.closed());
}

TEST_CASE(
    "beyond their limits new persistent sessions and wills are refused, and others are served") {
  Config config = quiet();
  config.limits.max_sessions = 2;
  config.limits.max_will_bytes = 11;
  Fixture fixture(config);
  fixture.join(v5("a", 60));
  fixture.join(v5("b", 60)).lose();
  CHECK(fixture.connect(v5("c", 60)).next() == "CONNACK 0x97");
  CHECK(fixture.connect(v5("c")).next() == "CONNACK");
  CHECK(fixture.connect(v5("b", 60)).next() == "CONNACK present");
  CHECK(hits(fixture, Limit::max_sessions) == 1);
  CHECK(fixture.connect(with_will(v5("d"), will("w", "0123456789"))).next() == "CONNACK");
  CHECK(fixture.connect(with_will(v5("d"), will("w", "9876543210"))).next() == "CONNACK");
  CHECK(fixture.connect(with_will(v5("e"), will("w", "x"))).next() == "CONNACK 0x97");
  CHECK(hits(fixture, Limit::max_will_bytes) == 1);
}

TEST_CASE("the properties of a retained message count toward limits.max_retained_bytes") {
  Config config = quiet();
  config.limits.max_retained_bytes = 20;
  Fixture fixture(config);
  Client& client = fixture.join(v5("p"));
  mqtt::Publish packet = retained("t", "1", 1);
  CHECK(client.publish(packet) == ReasonCode::no_matching_subscribers);
  packet.properties.add_user("note", std::string(100, 'x'));
  CHECK(client.publish(packet) == ReasonCode::quota_exceeded);
  CHECK(fixture.state().retained_bytes() == 2);
}

TEST_CASE("retained messages have as many bytes as they may; one may take the place of another") {
  Config config = quiet();
  config.limits.max_retained_bytes = 20;
  Fixture fixture(config);
  Client& client = fixture.join(v5("p"));
  CHECK(client.publish(retained("t", "123456789", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish(retained("u", "123456789", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish(retained("v", "1", 1)) == ReasonCode::quota_exceeded);
  CHECK(client.publish(retained("u", "1234567890", 1)) == ReasonCode::quota_exceeded);
  CHECK(client.publish(retained("u", "987654321", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish(message("v", "not retained", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(hits(fixture, Limit::max_retained_bytes) == 2);
  CHECK(client.publish(retained("u", "", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(client.publish(retained("v", "1", 1)) == ReasonCode::no_matching_subscribers);
  CHECK(fixture.state().retained_bytes() == 12);

  Client& old = fixture.join(v311("o"));
  old.send(retained("w", "123456789", 1, 1));
  CHECK(old.closed());
}

TEST_CASE("who is throttled is not taken for dead") {
  Fixture fixture;
  mqtt::Connect packet = v5("p");
  packet.keep_alive_s = 10;
  Client& client = fixture.join(std::move(packet));
  fixture.step(Throttled{client.id(), 100s, true});
  fixture.advance(110s);
  CHECK_FALSE(client.closed());
  fixture.advance(10s);
  CHECK(client.closed());
  CHECK(hits(fixture, Limit::byte_rate) == 1);
}

TEST_CASE("when memory is shorter still nobody is let in, and who is here stays") {
  Fixture fixture;
  Client& here = fixture.join(v5("here", 1'000));
  here.subscribe("t", 1);
  memory(fixture, 91);
  CHECK(is_put_off(fixture.open(), v5("a")));
  CHECK(is_put_off(fixture.open(), v311("a")));
  CHECK(hits(fixture, Limit::memory_connections) == 2);
  CHECK(here.publish("t", "1", 1) == ReasonCode::success);
  memory(fixture, 86);
  CHECK(is_put_off(fixture.open(), v5("a")));
  memory(fixture, 84);
  fixture.join(v5("a"));
}

TEST_CASE("a full broker refuses strangers, and lets in clients that are connected already") {
  Config config = quiet();
  config.limits.max_connections = 2;
  Fixture fixture(config);
  Client& frozen = enter(fixture, "192.0.2.1", v5("a", 60));
  enter(fixture, "192.0.2.2", v5("b"));
  CHECK(refusal(fixture.open(from("192.0.2.3")), v5("c")) == ReasonCode::quota_exceeded);
  CHECK(refusal(fixture.open(from("192.0.2.3")), v311("c")) == ReasonCode::server_unavailable);
  CHECK(hits(fixture, Limit::max_connections) == 2);
  enter(fixture, "198.51.100.1", v5("a", 60));
  CHECK(frozen.closed());
  enter(fixture, "198.51.100.2", v5("b")).disconnect();
  enter(fixture, "192.0.2.3", v5("c"));
}

TEST_CASE("a listener may be full while others are not") {
  Config config = quiet();
  for (const char* url : {"mqtt://localhost:1?max_connections=1", "mqtt://localhost:2"})
    config.listeners.push_back(parse_listener_url(url).value());
  config.limits.max_connections = 3;
  Fixture fixture(config);
  const auto come = [&](std::uint16_t listener, const std::string& client_id) {
    Client& client = fixture.open(from("192.0.2.1", listener));
    client.send(v5(client_id));
    return client.take<mqtt::Connack>().reason;
  };
  CHECK(come(1, "a") == ReasonCode::success);
  CHECK(come(1, "b") == ReasonCode::quota_exceeded);
  CHECK(come(2, "b") == ReasonCode::success);
  CHECK(come(1, "a") == ReasonCode::success);
  CHECK(come(1, "b") == ReasonCode::quota_exceeded);  // Its place is at another listener.
  CHECK(come(2, "c") == ReasonCode::success);
  CHECK(come(2, "d") == ReasonCode::quota_exceeded);
}

TEST_CASE("a client takes over its connection although its address has too many") {
  Config config = quiet();
  config.limits.connections_per_address = 1;
  Fixture fixture(config);
  Client& first = enter(fixture, "192.0.2.1", v5("a"));
  Client& second = enter(fixture, "192.0.2.1", v5("a"));
  CHECK(first.closed());
  CHECK(refusal(fixture.open(from("192.0.2.1")), v5("b")) == ReasonCode::quota_exceeded);
  enter(fixture, "192.0.2.2", v5("b"));
  second.lose();
  enter(fixture, "192.0.2.1", v5("c"));
}

TEST_CASE("a client takes over its connection although memory is short") {
  Fixture fixture;
  enter(fixture, "192.0.2.1", v5("a"));
  memory(fixture, 95);
  CHECK(is_put_off(fixture.open(from("192.0.2.1")), v5("b")));
  enter(fixture, "192.0.2.1", v5("a"));
}
