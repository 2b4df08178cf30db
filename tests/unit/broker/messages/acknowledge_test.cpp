#include "broker/messages/acknowledge.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::PacketType;
using mqtt::ReasonCode;

namespace {

// A client with one message of this QoS in flight under id 1.
Client& receiver(Fixture& fixture, int qos, mqtt::Connect connect) {
  Client& client = fixture.join(std::move(connect));
  client.subscribe("t", 2);
  fixture.join(v5("p")).publish("t", "x", qos);
  client.take<mqtt::Publish>();
  return client;
}

}  // namespace

TEST_CASE("[MQTT-4.3.3-4, -5, -6] PUBREC brings PUBREL, again and again, until PUBCOMP") {
  Fixture fixture;
  Client& client = receiver(fixture, 2, v5("c", 100));
  client.send(ack(PacketType::pubrec, 1));
  client.send(ack(PacketType::pubrec, 1));
  CHECK(client.all() == std::vector<std::string>{"PUBREL #1", "PUBREL #1"});
  client.send(ack(PacketType::pubcomp, 1));
  CHECK(fixture.state().find_session("c")->outgoing.size() == 0);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a PUBREC with an error ends the delivery and frees its place") {
  Fixture fixture;
  Client& client = receiver(fixture, 2, v5("c", 100));
  client.send(ack(PacketType::pubrec, 1, ReasonCode::quota_exceeded));
  CHECK(client.next().empty());
  CHECK(fixture.state().find_session("c")->outgoing.size() == 0);
}

TEST_CASE("an acknowledgement that does not fit the QoS is a protocol error") {
  struct Case {
    int qos;
    PacketType wrong;
  };
  for (const Case& each : {Case{1, PacketType::pubrec}, Case{1, PacketType::pubcomp},
                           Case{2, PacketType::puback}, Case{2, PacketType::pubcomp}}) {
    Fixture fixture;
    Client& client = receiver(fixture, each.qos, v5("c"));
    client.send(ack(each.wrong, 1));
    CHECK(client.next() == "DISCONNECT 0x82");
    Client& old = receiver(fixture, each.qos, v311("d"));
    old.send(ack(each.wrong, 1));
    CHECK(old.next() == "closed");
  }
}

TEST_CASE("a PUBACK behind PUBREC is a protocol error") {
  Fixture fixture;
  Client& client = receiver(fixture, 2, v5("c"));
  client.send(ack(PacketType::pubrec, 1));
  CHECK(client.next() == "PUBREL #1");
  client.send(ack(PacketType::puback, 1));
  CHECK(client.next() == "DISCONNECT 0x82");
}

TEST_CASE("acknowledgements of what is not in flight are ignored, but a PUBREC gets its PUBREL") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.send(ack(PacketType::puback, 5));
  client.send(ack(PacketType::pubcomp, 5));
  client.send(ack(PacketType::pubrec, 5, ReasonCode::unspecified_error));
  CHECK(client.next().empty());
  client.send(ack(PacketType::pubrec, 5));
  CHECK(client.next() == "PUBREL #5");
}
