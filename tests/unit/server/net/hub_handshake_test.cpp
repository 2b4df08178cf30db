#include "config/config.hpp"
#include "mqtt/encode.hpp"
#include "server/net/hub.hpp"
#include "server/net/tls/ticket_keys.hpp"
#include "server/net/tls/tls_context.hpp"
#include "tests/unit/replication/certificates.hpp"
#include "tests/unit/server/net/loopback.hpp"
#include "tests/unit/server/net/tls/tls_peer.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

using mqtt::QoS;
using tests::Authority;
using tests::Loopback;
using tests::TlsPeer;
using tests::TlsSettings;
using Context = std::shared_ptr<const TlsContext>;

std::string bytes_of(mqtt::Packet packet) {
  std::string bytes;
  mqtt::encode(packet, mqtt::Version::v311, bytes);
  return bytes;
}

OtherPacket answer_to_ping() {
  return std::make_unique<mqtt::Packet>(mqtt::Ping{mqtt::PacketType::pingresp});
}

// An authority, and a listener with a certificate of it.
struct TlsFixture {
  TlsFixture() {
    const ReplicationConfig files = authority.issue("server");
    listener.tls = ListenerTls{};
    listener.tls->cert = files.tls_cert;
    listener.tls->key = files.tls_key;
    listener.tls->ca = settings.ca = authority.file();
  }

  [[nodiscard]] Context context(const char* secret = "a secret") const {
    auto made = TlsContext::make(listener, std::make_shared<const TicketKeys>(secret));
    REQUIRE(made.has_value());
    return *made;
  }
  [[nodiscard]] TlsSettings client(const std::string& name) const {
    const ReplicationConfig files = authority.issue(name);
    return {settings.ca, files.tls_cert, files.tls_key, 0};
  }

  tests::TempDirectory directory;
  Authority authority{directory.path(), "authority"};
  ListenerConfig listener;
  TlsSettings settings;
};

std::unique_ptr<TlsPeer> dial(Loopback& loop, const Context& context, const TlsSettings& settings,
                              const TlsPeer::Session& session = nullptr) {
  const auto [accepted, client] = tests::make_connection();
  loop.hub.offer(accepted, std::make_unique<Origin>(), {context});
  return std::make_unique<TlsPeer>(client, settings, session);
}

// And is known to the core.
std::unique_ptr<TlsPeer> enter(Loopback& loop, const Context& context, const TlsSettings& settings,
                               const TlsPeer::Session& session = nullptr) {
  const std::size_t before = loop.count<Opened>();
  auto peer = dial(loop, context, settings, session);
  REQUIRE(loop.run_until([&] { return peer->shake(); }));
  REQUIRE(loop.run_until([&] { return loop.count<Opened>() == before + 1; }));
  return peer;
}

}  // namespace

TEST_CASE("what is said over TLS is what would be said without") {
  const TlsFixture fixture;
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    Loopback loop;
    auto settings = fixture.settings;
    settings.version = version;
    auto peer = enter(loop, fixture.context(), settings);
    const ConnectionId id = loop.last<Opened>().connection;
    CHECK(loop.ends.size() == 1);
    CHECK_FALSE(loop.last<Opened>().origin->certificate_user());
    peer->send(bytes_of(mqtt::Ping{}) + bytes_of(mqtt::Ping{}).substr(0, 1));
    peer->send(bytes_of(mqtt::Ping{}).substr(1));
    REQUIRE(loop.run_until([&] { return loop.count<Received>() == 2; }));
    std::string payload(3'000'000, '\0');
    for (std::size_t i = 0; i < payload.size(); ++i) payload[i] = static_cast<char>(i * 7 / 3);
    loop.put_out(id, answer_to_ping());
    loop.deliver(id, QoS::at_least_once, "big", payload);
    for (int i = 0; i < 1'000; ++i) loop.deliver(id, QoS::at_least_once, "small", "text");
    loop.put_out(id, answer_to_ping());
    const auto publish = [](const char* topic, std::string text) {
      mqtt::Publish packet;
      packet.qos = QoS::at_least_once;
      packet.packet_id = 1;
      packet.topic = topic;
      packet.payload = std::move(text);
      return bytes_of(std::move(packet));
    };
    const std::string ping = bytes_of(mqtt::Ping{mqtt::PacketType::pingresp});
    std::string expected = ping + publish("big", payload);
    for (int i = 0; i < 1'000; ++i) expected += publish("small", "text");
    expected += ping;
    REQUIRE(
        loop.run_until([&] { return peer->read() && peer->received.size() >= expected.size(); }));
    CHECK(peer->received == expected);
    peer->close();
    REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
    CHECK(loop.hub.counters().connections == 0);
    CHECK(loop.hub.counters().count(NetEvent::tls_full) == 1);
    CHECK(loop.ends.empty());
  }
}

TEST_CASE("the first packet may come together with the end of the handshake") {
  const TlsFixture fixture;
  Loopback loop;
  auto peer = dial(loop, fixture.context(), fixture.settings);
  // The hub does not run between the client's last flight and its packet.
  REQUIRE(loop.run_until([&] { return peer->shake(); }));
  peer->send(bytes_of(mqtt::Ping{}));
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 1; }));
  REQUIRE(std::holds_alternative<Opened>(loop.events.front()));
  CHECK(loop.count<Opened>() == 1);
}

TEST_CASE("the keys of a connection may change under way") {
  const TlsFixture fixture;
  Loopback loop;
  auto peer = enter(loop, fixture.context(), fixture.settings);
  const ConnectionId id = loop.last<Opened>().connection;
  for (std::size_t round = 1; round <= 20; ++round) {
    peer->update_key();
    peer->send(bytes_of(mqtt::Ping{}));
    REQUIRE(loop.run_until([&] { return loop.count<Received>() == round; }));
    loop.put_out(id, answer_to_ping());
    REQUIRE(loop.run_until([&] { return peer->read() && peer->received.size() == 2 * round; }));
  }
}

TEST_CASE("an error that other code has left in OpenSSL's queue does not end a connection") {
  const TlsFixture fixture;
  for (const int library : {ERR_LIB_RSA, ERR_LIB_SSL}) {
    Loopback loop;
    auto peer = enter(loop, fixture.context(), fixture.settings);
    mqtt::Publish packet;
    packet.topic = "large";
    packet.payload.assign(40'000, 'x');  // The first read ends within a TLS record.
    peer->send(bytes_of(std::move(packet)));
    REQUIRE(loop.run_until([&] {
      ERR_raise(library, ERR_R_INTERNAL_ERROR);
      return loop.count<Received>() == 1;
    }));

    constexpr std::size_t kMoreThanSocketHolds = 12'000'000;
    loop.deliver(loop.last<Opened>().connection, QoS::at_least_once, "large",
                 std::string(kMoreThanSocketHolds, 'x'));
    REQUIRE(loop.run_until([&] {
      REQUIRE(peer->read());
      ERR_raise(library, ERR_R_INTERNAL_ERROR);
      return peer->received.size() > kMoreThanSocketHolds;
    }));
    ERR_clear_error();
    CHECK(loop.count<Closed>() == 0);
  }
}

TEST_CASE("a damaged TLS record in either direction ends its connection as a protocol error") {
  const TlsFixture fixture;
  Loopback loop;
  const auto [accepted, client] = tests::make_connection();
  loop.hub.offer(accepted, std::make_unique<Origin>(), {fixture.context()});
  TlsPeer peer(client, fixture.settings);
  REQUIRE(loop.run_until([&] { return peer.shake() && loop.count<Opened>() == 1; }));
  const std::string record = std::string("\x17\x03\x03\x00\x20", 5) + std::string(32, 'x');
  int sender = client;
  SUBCASE("from the client") {}
  SUBCASE("to the client, which responds with an alert") {
    sender = accepted;
  }
  REQUIRE(::send(sender, record.data(), record.size(), 0) == std::ssize(record));
  if (sender == accepted) REQUIRE(loop.run_until([&] { return !peer.read(); }));
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(loop.last<Closed>().cause == "Protocol error");
}

TEST_CASE("an end that was asked for says goodbye, behind the last packet") {
  const TlsFixture fixture;
  Loopback loop;
  auto peer = enter(loop, fixture.context(), fixture.settings);
  const ConnectionId id = loop.last<Opened>().connection;
  loop.put_out(id, answer_to_ping());
  loop.put_out(id, Close{"enough"});
  REQUIRE(loop.run_until([&] { return !peer->read(); }));
  CHECK(peer->received == bytes_of(mqtt::Ping{mqtt::PacketType::pingresp}));
  CHECK(peer->said_goodbye());
  peer->close();
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(loop.last<Closed>().cause == "enough");
}

TEST_CASE("the core hears nothing of a handshake that does not end") {
  const TlsFixture fixture;
  LimitsConfig limits;
  limits.connect_timeout = 100ms;
  Loopback loop(limits);
  auto silent = dial(loop, fixture.context(), fixture.settings);
  auto half = dial(loop, fixture.context(), fixture.settings);
  CHECK_FALSE(half->shake());
  auto gone = dial(loop, fixture.context(), fixture.settings);
  gone->close();
  REQUIRE(loop.run_until([&] { return loop.hub.counters().count(NetEvent::tls_failed) == 3; }));
  REQUIRE(loop.run_until([&] { return !half->read(); }));
  silent->close();
  half->close();
  REQUIRE(loop.run_until([&] { return loop.hub.counters().connections == 0; }));
  CHECK(loop.count<Opened>() == 0);
}

TEST_CASE("a handshake that has begun outlasts the connect timeout, but a silent client does not") {
  const TlsFixture fixture;
  LimitsConfig limits;
  limits.connect_timeout = 900ms;  // The hub checks once a second.
  Loopback loop(limits);
  auto slow = dial(loop, fixture.context(), fixture.settings);
  CHECK_FALSE(slow->shake());
  REQUIRE(loop.run_until([&] { return slow->has_answer(); }));
  auto silent = dial(loop, fixture.context(), fixture.settings);
  REQUIRE(loop.run_until([&] { return loop.hub.counters().count(NetEvent::tls_failed) == 1; }));
  REQUIRE(slow->shake());
  REQUIRE(loop.run_until([&] { return loop.count<Opened>() == 1; }));
  CHECK(loop.last<Opened>().origin->waited < 1s);  // Its CONNECT still has the connect timeout.
}

TEST_CASE("handshakes beyond their memory wait, and one address keeps no other one out") {
  const TlsFixture fixture;
  Config config;
  config.memory.max_bytes = 1;
  config.limits.connect_timeout = 60s;
  const ListenerLimits limits(config);
  Loopback loop;
  loop.hub.set_limits(limits);
  const Context context = fixture.context();
  const auto begin_handshake = [&](const char* address) {
    const auto [accepted, client] = tests::make_connection();
    auto origin = std::make_unique<Origin>();
    origin->address = address;
    loop.hub.offer(accepted, std::move(origin), {context});
    auto peer = std::make_unique<TlsPeer>(client, fixture.settings, nullptr);
    REQUIRE_FALSE(peer->shake());
    return peer;
  };
  std::vector<std::unique_ptr<TlsPeer>> slow;
  while (slow.size() < limits.buffers().handshake_bytes / ConnectionSetup::kHandshakeBytes) {
    slow.push_back(begin_handshake("10.0.0.1:1"));
    REQUIRE(loop.run_until([&] { return slow.back()->has_answer(); }));
  }
  auto waiting = begin_handshake("10.0.0.1:1");
  auto impatient = begin_handshake("10.0.0.1:2");
  auto other = begin_handshake("10.0.0.2:1");
  REQUIRE(loop.run_until([&] { return other->has_answer(); }));
  impatient->close();
  CHECK_FALSE(waiting->has_answer());
  CHECK(loop.hub.counters().count(NetEvent::tls_failed) == 1);
  REQUIRE(loop.run_until([&] { return other->shake(); }));
  REQUIRE(loop.run_until([&] { return waiting->shake(); }));
  for (std::size_t i = 1; i < slow.size(); ++i) REQUIRE(slow[i]->shake());
  REQUIRE(loop.run_until([&] { return loop.count<Opened>() == slow.size() + 1; }));
  REQUIRE(loop.run_until([&] { return loop.count<HandshakeFailed>() == 2; }));
  CHECK(loop.last<HandshakeFailed>().address == "10.0.0.1:2");
}

TEST_CASE("a client is whom its certificate names") {
  TlsFixture fixture;
  fixture.listener.tls->client_cert = ClientCertificate::optional;
  Loopback loop;
  auto alice = enter(loop, fixture.context(), fixture.client("alice"));
  CHECK(*loop.last<Opened>().origin->certificate_user() == "alice");
  auto nobody = enter(loop, fixture.context(), fixture.settings);
  CHECK_FALSE(loop.last<Opened>().origin->certificate_user());
  fixture.listener.tls->user_from = UserFrom::none;
  auto again = enter(loop, fixture.context(), fixture.client("alice"));
  CHECK_FALSE(loop.last<Opened>().origin->certificate_user());
  fixture.listener.tls->user_from = UserFrom::fingerprint;
  auto marked = enter(loop, fixture.context(), fixture.client("alice"));
  CHECK(loop.last<Opened>().origin->certificate_user()->size() == 64);
  fixture.listener.tls->user_from = UserFrom::san;
  auto nameless = enter(loop, fixture.context(), fixture.client("alice"));
  CHECK(*loop.last<Opened>().origin->certificate_user() == "");
}

TEST_CASE("who shows no certificate, or one of another authority, stays outside") {
  TlsFixture fixture;
  fixture.listener.tls->client_cert = ClientCertificate::required;
  Authority other(fixture.directory.path(), "other");
  const ReplicationConfig files = other.issue("alice");
  for (const TlsSettings& settings :
       {fixture.settings, TlsSettings{fixture.settings.ca, files.tls_cert, files.tls_key, 0}}) {
    Loopback loop;
    auto peer = dial(loop, fixture.context(), settings);
    REQUIRE(loop.run_until([&] { return peer->shake(); }));  // Over TLS 1.3 it hears of it later.
    REQUIRE(loop.run_until([&] { return !peer->read(); }));
    CHECK(loop.hub.counters().count(NetEvent::tls_failed) == 1);
    peer->close();
    REQUIRE(loop.run_until([&] { return loop.hub.counters().connections == 0; }));
    CHECK(loop.count<Opened>() == 0);
  }
}

TEST_CASE("a session is resumed where the secret is the same, and goes with its certificate") {
  TlsFixture fixture;
  fixture.listener.tls->client_cert = ClientCertificate::optional;
  const Context other = fixture.context("another secret");
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    TlsSettings alice = fixture.client("alice");
    alice.version = version;
    Loopback loop;
    const auto visit = [&](const Context& context, const TlsPeer::Session& session) {
      auto peer = enter(loop, context, alice, session);
      loop.put_out(loop.last<Opened>().connection, answer_to_ping());
      REQUIRE(loop.run_until([&] { return peer->read() && !peer->received.empty(); }));
      CHECK(*loop.last<Opened>().origin->certificate_user() == "alice");
      return peer;
    };
    const auto session = visit(fixture.context(), nullptr)->session();
    CHECK(visit(fixture.context(), session)->resumed());
    CHECK_FALSE(visit(other, session)->resumed());
    CHECK(loop.hub.counters().count(NetEvent::tls_full) == 2);
    CHECK(loop.hub.counters().count(NetEvent::tls_resumed) == 1);
  }
}

TEST_CASE("a ticket of a listener that asks no certificate opens none that does") {
  TlsFixture fixture;
  Loopback loop;
  auto peer = enter(loop, fixture.context(), fixture.client("alice"));
  loop.put_out(loop.last<Opened>().connection, answer_to_ping());
  REQUIRE(loop.run_until([&] { return peer->read() && !peer->received.empty(); }));
  fixture.listener.tls->client_cert = ClientCertificate::required;
  auto again = enter(loop, fixture.context(), fixture.client("alice"), peer->session());
  CHECK_FALSE(again->resumed());
  CHECK(*loop.last<Opened>().origin->certificate_user() == "alice");
}

}  // namespace tandemq
