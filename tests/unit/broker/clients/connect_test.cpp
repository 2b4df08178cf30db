#include "broker/clients/connect.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <utility>

using namespace tandemq;
using mqtt::PropertyId;
using mqtt::ReasonCode;

namespace {

Config config_with(const std::function<void(Config&)>& change) {
  Config config = quiet();
  change(config);
  return config;
}

std::uint32_t number(const Client& client, PropertyId id) {
  return client.connack.properties.number(id).value_or(0xDEAD);
}

// Returns the ids of the CONNACK's properties, in order.
std::string property_ids(const Client& client) {
  std::string ids;
  for (const mqtt::Property& property : client.connack.properties.list())
    ids += std::to_string(static_cast<int>(property.id)) + " ";
  return ids;
}

}  // namespace

TEST_CASE("the session of a bridge outlives its connection, also if it speaks 5.0") {
  Fixture fixture;
  const mqtt::Will state = will("$SYS/broker/connection/site/state", "0");
  Client& site = fixture.join(with_will(v5("site"), state));
  CHECK(number(site, PropertyId::session_expiry_interval) == 2'592'000);
  site.subscribe("t", 1);
  site.lose();
  fixture.join(v5("other")).publish(retained("t", "x", 1));
  Client& back = fixture.join(with_will(v5("site"), state));
  CHECK(back.connack.session_present);
  CHECK(back.next_acknowledged() == "t x q1 #1 retain");
  fixture.join(with_will(v5("clean", 0, true), state)).lose();
  CHECK(fixture.state().find_session("clean") == nullptr);
}

TEST_CASE("a bridge may have 1,000 messages unanswered, whatever limits.receive_maximum says") {
  Config config = quiet();
  config.limits.receive_maximum = 20;
  Fixture fixture(config);
  const mqtt::Will state = will("$SYS/broker/connection/site/state", "0");
  CHECK(number(fixture.join(with_will(v5("site"), state)), PropertyId::receive_maximum) == 1'000);
  CHECK(number(fixture.join(v5("other")), PropertyId::receive_maximum) == 20);
}

TEST_CASE("the session of an MQTT 3 client ends after limits.session_expiry_v3_s") {
  for (const std::uint32_t expiry_s : {100U, 0U}) {
    Config config = quiet();
    config.limits.session_expiry_v3_s = expiry_s;
    Fixture fixture(config);
    fixture.join(v311("c", false)).lose();
    fixture.advance(99s);
    CHECK(fixture.join(v311("c", false)).connack.session_present);
    fixture.join(v311("c", false)).disconnect();
    fixture.advance(100s);
    CHECK((fixture.state().find_session("c") == nullptr) == (expiry_s > 0));
  }
}

TEST_CASE("[MQTT-3.1.2-4] Clean Start 1 discards the existing session") {
  Fixture fixture;
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("a", 1);
  first.disconnect();
  Client& second = fixture.join(v5("c", 100, true));
  CHECK_FALSE(second.connack.session_present);
  fixture.join(v5("p")).publish("a", "x", 1);
  CHECK(second.next().empty());
}

TEST_CASE("[MQTT-3.1.2-5, MQTT-3.2.2-3] Clean Start 0 goes on with the session and says so") {
  Fixture fixture;
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("a", 1);
  first.disconnect();
  fixture.join(v5("p")).publish("a", "x", 1);
  Client& second = fixture.join(v5("c", 100));
  CHECK(second.connack.session_present);
  CHECK(second.next() == "a x q1 #1");
}

TEST_CASE("[MQTT-3.1.2-6, MQTT-3.2.2-2] without a session Clean Start 0 makes a new one, flag 0") {
  Fixture fixture;
  CHECK_FALSE(fixture.join(v5("a", 100)).connack.session_present);
  CHECK_FALSE(fixture.join(v5("b", 100, true)).connack.session_present);
}

TEST_CASE("[MQTT311-3.1.2-4] Clean Session 0 keeps subscriptions and messages") {
  Fixture fixture;
  Client& first = fixture.join(v311("c", false));
  CHECK(first.subscribe("a", 1) == ReasonCode::granted_qos1);
  first.disconnect();
  fixture.join(v311("p")).publish("a", "x", 1);
  fixture.advance(2'000'000s);
  Client& second = fixture.join(v311("c", false));
  CHECK(second.connack.session_present);
  CHECK(second.next() == "a x q1 #1");
}

TEST_CASE(
    "[MQTT311-3.1.2-6] Clean Session 1 discards the old session and ends with its connection") {
  Fixture fixture;
  fixture.join(v311("c", false)).subscribe("a", 1);
  Client& second = fixture.join(v311("c", true));
  CHECK_FALSE(second.connack.session_present);
  second.subscribe("b");
  second.disconnect();
  CHECK(fixture.state().session_count() == 0);
  CHECK_FALSE(fixture.join(v311("c", false)).connack.session_present);
}

TEST_CASE("[MQTT-3.1.4-3] a take-over sends the earlier connection 0x8E and closes it") {
  Fixture fixture;
  Client& first = fixture.join(v5("c", 100));
  fixture.join(v5("c", 100));
  CHECK(first.next() == "DISCONNECT 0x8E");
  CHECK(first.next() == "closed");
  CHECK(fixture.context().telemetry.counters.takeovers == 1);
}

TEST_CASE("[MQTT311-3.1.4-2] a take-over closes the earlier 3.1.1 connection without a word") {
  Fixture fixture;
  Client& first = fixture.join(v311("c", false));
  Client& second = fixture.join(v311("c", false));
  CHECK(first.next() == "closed");
  CHECK(second.connack.session_present);
}

TEST_CASE("a take-over of a session without expiry begins a new one") {
  Fixture fixture;
  fixture.join(v5("c")).subscribe("a");
  CHECK_FALSE(fixture.join(v5("c")).connack.session_present);
  CHECK(fixture.state().subscriptions().size() == 0);
}

TEST_CASE("[MQTT-3.1.3-6, MQTT-3.1.3-7, MQTT-3.2.2-16] an empty client id gets one assigned") {
  Fixture fixture;
  Client& first = fixture.join(v5(""));
  Client& second = fixture.join(v5("", 0, true));
  const std::string* first_id =
      first.connack.properties.text(PropertyId::assigned_client_identifier);
  const std::string* second_id =
      second.connack.properties.text(PropertyId::assigned_client_identifier);
  REQUIRE(first_id);
  REQUIRE(second_id);
  CHECK(first_id->size() == 41);
  CHECK(*first_id != *second_id);
  CHECK(fixture.state().find_session(*first_id) != nullptr);
}

TEST_CASE("[MQTT311-3.1.3-7, MQTT311-3.1.3-8] an empty client id needs Clean Session 1") {
  Fixture fixture;
  Client& refused = fixture.connect(v311("", false));
  CHECK(refused.next() == "CONNACK 0x85");
  CHECK(refused.next() == "closed");
  fixture.join(v311("", true));
}

TEST_CASE("an empty client id is refused to MQTT 3.1, and to all if the setting says so") {
  Fixture fixture;
  mqtt::Connect old = v311("", true);
  old.version = mqtt::Version::v31;
  CHECK(fixture.connect(std::move(old)).next() == "CONNACK 0x85");
  Fixture strict(config_with([](Config& c) { c.mqtt.allow_empty_client_id = false; }));
  CHECK(strict.connect(v5("")).next() == "CONNACK 0x85");
  CHECK(strict.connect(v311("")).next() == "CONNACK 0x85");
}

TEST_CASE("[MQTT-3.2.2-21] the keep alive is the server's where the client's is too long") {
  Fixture fixture(config_with([](Config& c) { c.limits.max_keepalive_s = 60; }));
  mqtt::Connect slow = v5("a");
  slow.keep_alive_s = 120;
  CHECK(number(fixture.join(std::move(slow)), PropertyId::server_keep_alive) == 60);
  CHECK(number(fixture.join(v5("b")), PropertyId::server_keep_alive) == 60);
  mqtt::Connect quick = v5("c");
  quick.keep_alive_s = 30;
  CHECK(number(fixture.join(std::move(quick)), PropertyId::server_keep_alive) == 0xDEAD);
}

TEST_CASE("CONNACK says what differs from the specification's defaults and nothing else") {
  Fixture fixture;
  CHECK(property_ids(fixture.join(v5("a", 0, true))) == "34 39 ");
  CHECK(property_ids(fixture.join(v5("a", 100))) == "39 ");
  CHECK(property_ids(fixture.join(v311("b"))).empty());
  Fixture plain(config_with([](Config& c) {
    c.limits.max_topic_alias = 0;
    c.limits.max_packet_size = 268'435'460;
  }));
  CHECK(property_ids(plain.join(v5("a", 0, true))).empty());
}

TEST_CASE("[MQTT-3.2.2-9] CONNACK names what is not available") {
  Fixture fixture(config_with([](Config& c) {
    c.limits.max_qos = 1;
    c.mqtt.retain_available = false;
  }));
  const Client& client = fixture.join(v5("a"));
  CHECK(number(client, PropertyId::maximum_qos) == 1);
  CHECK(number(client, PropertyId::retain_available) == 0);
}

TEST_CASE("the session expiry is capped, and the client is told") {
  Fixture fixture(config_with([](Config& c) { c.limits.max_session_expiry_s = 50; }));
  Client& capped = fixture.join(v5("a", 100));
  CHECK(number(capped, PropertyId::session_expiry_interval) == 50);
  CHECK(number(fixture.join(v5("b", 40)), PropertyId::session_expiry_interval) == 0xDEAD);
  capped.disconnect();
  fixture.advance(49s);
  CHECK(fixture.state().find_session("a") != nullptr);
  fixture.advance(2s);
  CHECK(fixture.state().find_session("a") == nullptr);
}

TEST_CASE("[MQTT-3.1.2-28] Response Information is sent only on request") {
  Fixture fixture(config_with([](Config& c) { c.mqtt.response_information = "replies/"; }));
  const Client& asks = fixture.join(with(v5("a"), PropertyId::request_response_information, 1U));
  const std::string* text = asks.connack.properties.text(PropertyId::response_information);
  REQUIRE(text);
  CHECK(*text == "replies/");
  CHECK(fixture.join(v5("b")).connack.properties.text(PropertyId::response_information) == nullptr);
}

TEST_CASE(
    "[MQTT-3.1.4-5] what comes behind CONNECT before its password is checked waits in order") {
  auto line = make_scram_entry("ann", "secret", "0123456789abcdef", kScramIterationsMin);
  REQUIRE(line);
  auto file = PasswordFile::parse(*line);
  REQUIRE(file);
  Fixture fixture(quiet(), {Anonymous::nowhere, std::make_shared<const PasswordFile>(*file), {}});
  mqtt::Connect packet = v5("c");
  packet.user_name = "ann";
  packet.password = "secret";
  Client& client = fixture.connect(std::move(packet));
  client.send(mqtt::Subscribe{1, {}, {entry("a")}});
  client.send(message("a", "x"));
  CHECK(client.next().empty());
  CHECK(client.is_read());
  for (int i = 0; i < 100; ++i) client.send(mqtt::Ping{});
  CHECK_FALSE(client.is_read());
  client.verify_password();
  CHECK(client.is_read());
  const std::vector<std::string> answers = client.all();
  REQUIRE(answers.size() == 103);
  CHECK(answers[0] == "CONNACK");
  CHECK(answers[1] == "SUBACK #1 0x00");
  CHECK(answers[2] == "a x");
  CHECK(fixture.state().find_session("c")->user_name == "ann");
}

TEST_CASE("a wrong password is refused: 0x86, and what waited behind it is not done") {
  auto line = make_scram_entry("ann", "secret", "0123456789abcdef", kScramIterationsMin);
  auto file = PasswordFile::parse(*line);
  Fixture fixture(quiet(), {Anonymous::nowhere, std::make_shared<const PasswordFile>(*file), {}});
  mqtt::Connect packet = v5("c");
  packet.user_name = "ann";
  packet.password = "wrong";
  Client& client = fixture.connect(std::move(packet));
  client.send(message("a", "x"));
  client.verify_password();
  CHECK(client.all() == std::vector<std::string>{"CONNACK 0x86"});
  CHECK(client.closed());
  CHECK(fixture.context().telemetry.counters.messages_received[0] == 0);
  CHECK(fixture.connect(v311("d")).next() == "CONNACK 0x87");  // Anonymous.
}

TEST_CASE("a client that goes while its password is checked leaves nothing") {
  auto line = make_scram_entry("ann", "secret", "0123456789abcdef", kScramIterationsMin);
  auto file = PasswordFile::parse(*line);
  Fixture fixture(quiet(), {Anonymous::nowhere, std::make_shared<const PasswordFile>(*file), {}});
  mqtt::Connect packet = v5("c");
  packet.user_name = "ann";
  packet.password = "secret";
  Client& client = fixture.connect(std::move(packet));
  client.lose();
  client.verify_password();
  CHECK(fixture.state().session_count() == 0);
  CHECK(fixture.context().clients.connections.size() == 0);
}

TEST_CASE(
    "[MQTT-3.2.2-19] a Reason String comes unless the client asked for none or it does not "
    "fit") {
  Fixture fixture(config_with([](Config& c) { c.mqtt.allow_empty_client_id = false; }));
  const auto reason_of = [&](mqtt::Connect packet) {
    const auto connack = fixture.connect(std::move(packet)).take<mqtt::Connack>();
    return connack.properties.text(PropertyId::reason_string) != nullptr;
  };
  CHECK(reason_of(v5("")));  // 3.1.2.11.7: absent means 1.
  CHECK(reason_of(with(v5(""), PropertyId::request_problem_information, 1U)));
  CHECK_FALSE(reason_of(with(v5(""), PropertyId::request_problem_information, 0U)));
  CHECK_FALSE(reason_of(with(with(v5(""), PropertyId::request_problem_information, 1U),
                             PropertyId::maximum_packet_size, 60U)));
}

TEST_CASE("[MQTT-3.1.2-24] a CONNACK too large for the client is not sent; the connection closes") {
  Fixture fixture;
  Client& client = fixture.connect(with(v5("c"), PropertyId::maximum_packet_size, 2U));
  CHECK(client.next() == "closed");
  CHECK(fixture.state().session_count() == 0);
}

TEST_CASE("session ids of ended sessions are used again") {
  Fixture fixture;
  Client& first = fixture.join(v5("a"));
  const SessionId id = fixture.state().find_session("a")->id;
  first.disconnect();
  fixture.join(v5("b", 10));
  CHECK(fixture.state().find_session("b")->id == id);
}

TEST_CASE("a client is the user of its certificate, whatever user name it sends") {
  Fixture fixture(quiet(), {Anonymous::nowhere, {}, {}});
  struct Row {
    const char* certified;
    const char* user;  // The CONNECT's user name, or null.
    ReasonCode answer;
  };
  for (const Row& row :
       {Row{"ann", nullptr, ReasonCode::success}, Row{"ann", "ann", ReasonCode::success},
        Row{"ann", "bob", ReasonCode::success}, Row{"ann", "", ReasonCode::success},
        Row{"", nullptr, ReasonCode::not_authorized}}) {
    CAPTURE(row.certified);
    Origin origin;
    origin.transport = certified_user(row.certified);
    Client& client = fixture.open(std::move(origin));
    mqtt::Connect packet = v5("c", 100);
    if (row.user != nullptr) packet.user_name = row.user;
    client.send(std::move(packet));
    CHECK(client.take<mqtt::Connack>().reason == row.answer);
    if (row.answer == ReasonCode::success)
      CHECK(fixture.state().find_session("c")->user_name == "ann");
  }
}

TEST_CASE("what a handshake took before counts to the time for CONNECT") {
  const auto config =
      config_with([](Config& changed) { changed.limits.connect_timeout = 1'000ms; });
  for (const Milliseconds waited : {0ms, 400ms, 5'000ms}) {
    Fixture fixture(config);
    Origin origin;
    origin.waited = waited;
    Client& client = fixture.open(std::move(origin));
    const Milliseconds left = waited > 1'000ms ? 0ms : 1'000ms - waited;
    if (left > 0ms) {
      fixture.advance(left - 1ms);
      CHECK_FALSE(client.closed());
    }
    fixture.advance(1ms);
    CHECK(client.closed());
  }
}
