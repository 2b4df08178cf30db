#include "broker/clients/leave.hpp"

#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/recorded.hpp"

using namespace tandemq;
using mqtt::PropertyId;
using mqtt::ReasonCode;

namespace {

mqtt::Disconnect leaving(std::uint32_t expiry_s) {
  return with(mqtt::Disconnect{}, PropertyId::session_expiry_interval, expiry_s);
}

}  // namespace

TEST_CASE("[MQTT-3.1.2-23] a session lasts as long as its expiry interval after the connection") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 5));
  fixture.advance(100s);
  client.lose();
  fixture.advance(4'999ms);
  CHECK(fixture.state().session_count() == 1);
  fixture.advance(1ms);
  CHECK(fixture.state().session_count() == 0);
  CHECK(fixture.context().telemetry.counters.sessions_expired == 1);
}

TEST_CASE("a session without an expiry interval ends with its connection") {
  Fixture fixture;
  fixture.join(v5("c")).lose();
  CHECK(fixture.state().session_count() == 0);
}

TEST_CASE("a session of 0xFFFFFFFF never expires") {
  Fixture fixture;
  fixture.join(v5("c", kNeverExpires)).lose();
  fixture.advance(5'000'000'000s);
  CHECK(fixture.state().session_count() == 1);
}

TEST_CASE("DISCONNECT changes the expiry interval, up and down") {
  Fixture fixture;
  fixture.join(v5("longer", 1)).send(leaving(5));
  fixture.join(v5("ends", 100)).send(leaving(0));
  CHECK(fixture.state().find_session("ends") == nullptr);
  fixture.advance(3s);
  CHECK(fixture.state().find_session("longer") != nullptr);
  fixture.advance(3s);
  CHECK(fixture.state().find_session("longer") == nullptr);
}

TEST_CASE("the expiry interval of a new CONNECT counts anew") {
  Fixture fixture;
  fixture.join(v5("c", 5)).disconnect();
  fixture.advance(3s);
  fixture.join(v5("c", 5)).disconnect();
  fixture.advance(3s);
  CHECK(fixture.join(v5("c", 5)).connack.session_present);
}

TEST_CASE("a session resumed without an expiry interval ends with that connection") {
  Fixture fixture;
  fixture.join(v5("c", 5)).disconnect();
  Client& again = fixture.join(v5("c"));
  CHECK(again.connack.session_present);
  again.lose();
  CHECK(fixture.state().session_count() == 0);
}

TEST_CASE("a DISCONNECT that prolongs a session of expiry 0 is a protocol error") {
  Fixture fixture;
  Client& client = fixture.join(with_will(v5("c"), will("w", "dead")));
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("w");
  client.send(leaving(5));
  CHECK(client.next() == "DISCONNECT 0x82");
  CHECK(client.next() == "closed");
  CHECK(watch.next() == "w dead");
}

TEST_CASE("[MQTT-3.14.4-3, MQTT-3.1.2-10] DISCONNECT with reason 0x00 discards the will") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("w");
  fixture.join(with_will(v5("c"), will("w", "dead"))).disconnect();
  fixture.join(with_will(v311("d"), will("w", "dead"))).disconnect();
  CHECK(watch.next().empty());
  CHECK(fixture.state().wills().empty());
}

TEST_CASE("[MQTT-3.1.2-8] DISCONNECT with another reason publishes the will") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("w");
  fixture.join(with_will(v5("c"), will("w", "dead"))).disconnect(ReasonCode::disconnect_with_will);
  CHECK(watch.next() == "w dead");
  fixture.join(with_will(v5("d"), will("w", "lost"))).disconnect(ReasonCode::unspecified_error);
  CHECK(watch.next() == "w lost");
}

TEST_CASE("[MQTT-4.13.1-1] a malformed packet is answered with its reason, then the end") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.malformed(ReasonCode::malformed_packet);
  CHECK(client.next() == "DISCONNECT 0x81");
  CHECK(client.next() == "closed");
  Client& old = fixture.join(v311("d"));
  old.malformed(ReasonCode::malformed_packet);
  CHECK(old.next() == "closed");
  CHECK(fixture.context().telemetry.counters.protocol_errors == 2);
}

TEST_CASE("a second CONNECT of a version that is not known ends with 0x82, not 0x84") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.malformed(ReasonCode::unsupported_protocol_version, mqtt::Version::v5);
  CHECK(client.next() == "DISCONNECT 0x82");
}

TEST_CASE("a malformed CONNECT is answered in the words of its version, if that is known") {
  Fixture fixture;
  Client& told = fixture.open();
  told.malformed(ReasonCode::client_identifier_not_valid, mqtt::Version::v5);
  CHECK(told.next() == "CONNACK 0x85");
  Client& silent = fixture.open();
  silent.malformed(ReasonCode::malformed_packet);
  CHECK(silent.next() == "closed");
  Client& old = fixture.open();
  old.malformed(ReasonCode::malformed_packet, mqtt::Version::v311);
  CHECK(old.next() == "closed");
}

TEST_CASE("what still comes behind the end is ignored") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  fixture.batch([&] {
    client.disconnect();
    client.send(message("a", "x", 1, 1));
    client.malformed(ReasonCode::malformed_packet);
    fixture.step(OutboxOverflowed{client.id()});
    fixture.step(SentAll{client.id()});
  });
  CHECK(client.next() == "closed");
  CHECK(fixture.context().clients.connections.size() == 0);
  fixture.step(Received{client.id(), mqtt::Ping{}});
}

TEST_CASE("a receiver that reads too slowly is closed without DISCONNECT") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  fixture.step(OutboxOverflowed{client.id()});
  CHECK(client.next() == "closed");
}

TEST_CASE("what waited for a session that ends is counted as dropped") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 10));
  client.subscribe("a", 2);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("a", "1", 1);
  client.lose();
  publisher.publish("a", "2", 1);
  fixture.advance(11s);
  CHECK(fixture.drops(DropReason::session_ended) == 2);
  CHECK(recorded(fixture, timeline::Kind::dropped).back().subject == "c");
  CHECK(recorded(fixture, timeline::Kind::dropped).back().topic == "a");
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE(
    "a durable session that leaves in the midst of retained messages finds the others later") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 1'200; ++i) publisher.publish(retained("t/" + std::to_string(i), "x", 1));
  Client& client = fixture.join(v5("c", 100));
  client.answers_asked = false;
  client.subscribe("t/#", 1);
  const std::size_t before = client.all().size();
  client.lose();
  CHECK(fixture.state().find_session("c")->outgoing.size() == 500);  // A page.
  Client& again = fixture.join(v5("c", 100));
  std::size_t dups = 0;
  std::size_t fresh = 0;
  for (std::string line = again.next_acknowledged(); !line.empty();
       line = again.next_acknowledged())
    ++(line.find(" dup") == std::string::npos ? fresh : dups);
  CHECK(before == dups);
  CHECK(dups + fresh == 1'200);
}

TEST_CASE("a client is refused in the words of its own version while its CONNECT waits") {
  Fixture fixture;
  Client& client = fixture.open();
  fixture.batch([&] {
    fixture.step(HungUp{client.id()});
    client.send(v5("c"));
    client.malformed(ReasonCode::unsupported_protocol_version, mqtt::Version::v5);
  });
  CHECK(client.version() == mqtt::Version::v5);
}
