#include "server/net/inbox.hpp"

#include "mqtt/encode.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr ConnectionId kFrom = make_connection_id(0, 1, 0);
constexpr std::uint32_t kSizeMax = 10'000;

std::string connect(mqtt::Version version) {
  mqtt::Connect packet;
  packet.version = version;
  packet.client_id = "c";
  std::string bytes;
  mqtt::encode(mqtt::Packet(std::move(packet)), version, bytes);
  return bytes;
}

std::string publish(mqtt::Version version, const std::string& payload) {
  mqtt::Publish packet;
  packet.topic = "t";
  packet.payload = payload;
  std::string bytes;
  mqtt::encode(mqtt::Packet(std::move(packet)), version, bytes);
  return bytes;
}

std::string payload_of(const Event& event) {
  return std::get<mqtt::Publish>(std::get<Received>(event).packet).payload;
}

}  // namespace

TEST_CASE("packets are the same in whatever pieces their bytes come") {
  const std::string bytes = connect(mqtt::Version::v5) + publish(mqtt::Version::v5, "one") +
                            publish(mqtt::Version::v5, std::string(300, 'x'));
  for (std::size_t piece = 1; piece <= bytes.size(); ++piece) {
    Inbox inbox;
    std::vector<Event> events;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      inbox.parse(ByteView(bytes).substr(at, piece), kFrom, kSizeMax, events);
    }
    REQUIRE(events.size() == 3);
    CHECK(std::holds_alternative<mqtt::Connect>(std::get<Received>(events[0]).packet));
    CHECK(payload_of(events[1]) == "one");
    CHECK(payload_of(events[2]) == std::string(300, 'x'));
    CHECK(inbox.kept_bytes() == 0);
    CHECK(inbox.version() == mqtt::Version::v5);
  }
}

TEST_CASE("a first packet that is too large for a CONNECT is refused before it has come") {
  Inbox inbox;
  std::vector<Event> events;
  inbox.parse(std::string("\x10\x81\x80\x08\0", 5), kFrom, UINT32_MAX, events);  // 131,073 bytes.
  REQUIRE(events.size() == 1);
  CHECK(std::get<Malformed>(events[0]).error.reason == mqtt::ReasonCode::packet_too_large);
  CHECK(inbox.reserved_bytes() < 100);
  Inbox other;
  other.parse(connect(mqtt::Version::v5) + publish(mqtt::Version::v5, std::string(200'000, 'x')),
              kFrom, UINT32_MAX, events);
  CHECK(payload_of(events.back()).size() == 200'000);
}

TEST_CASE("[MQTT-3.1.0-2] a second CONNECT does not change the protocol version") {
  for (const mqtt::Version first : {mqtt::Version::v311, mqtt::Version::v5}) {
    const mqtt::Version second =
        first == mqtt::Version::v5 ? mqtt::Version::v311 : mqtt::Version::v5;
    Inbox inbox;
    std::vector<Event> events;
    inbox.parse(connect(first) + connect(second), kFrom, kSizeMax, events);
    CHECK(events.size() == 2);
    CHECK(inbox.version() == first);
    std::string illegal = connect(second);
    illegal[9] = '\x01';  // The reserved flag [MQTT-3.1.2-3].
    inbox.parse(illegal, kFrom, kSizeMax, events);
    CHECK(std::holds_alternative<Malformed>(events.back()));
    CHECK(inbox.version() == first);
  }
}

TEST_CASE("only the packet that has come in part is kept") {
  const std::string whole = publish(mqtt::Version::v311, "whole");
  const std::string part = publish(mqtt::Version::v311, "part").substr(0, 5);
  Inbox inbox;
  std::vector<Event> events;
  inbox.parse(whole + part, kFrom, kSizeMax, events);
  CHECK(events.size() == 1);
  CHECK(inbox.kept_bytes() == part.size());
}

TEST_CASE("memory for a large packet is given back when it is whole") {
  const std::string large = publish(mqtt::Version::v311, std::string(9'000, 'x'));
  const std::string part = publish(mqtt::Version::v311, "part").substr(0, 5);
  for (const std::string& rest : {std::string(), part}) {
    Inbox inbox;
    std::vector<Event> events;
    inbox.parse(large.substr(0, 8'000), kFrom, kSizeMax, events);
    CHECK(inbox.reserved_bytes() >= 8'000);
    inbox.parse(large.substr(8'000) + rest, kFrom, kSizeMax, events);
    CHECK(events.size() == 1);
    CHECK(inbox.reserved_bytes() < 100);
  }
}

TEST_CASE("nothing is taken after bytes that are no packet") {
  Inbox inbox;
  std::vector<Event> events;
  inbox.parse(std::string(2, '\0') + publish(mqtt::Version::v311, "lost"), kFrom, kSizeMax, events);
  inbox.parse(publish(mqtt::Version::v311, "lost"), kFrom, kSizeMax, events);
  REQUIRE(events.size() == 1);
  CHECK(std::get<Malformed>(events[0]).error.reason == mqtt::ReasonCode::malformed_packet);
  CHECK(inbox.broken());
}

TEST_CASE("a packet that is too large is refused before its bytes have come") {
  Inbox inbox;
  std::vector<Event> events;
  const std::string head = publish(mqtt::Version::v5, std::string(kSizeMax, 'x')).substr(0, 8);
  inbox.parse(connect(mqtt::Version::v5) + head, kFrom, kSizeMax, events);
  REQUIRE(events.size() == 2);
  CHECK(std::get<Malformed>(events[1]).error.reason == mqtt::ReasonCode::packet_too_large);
  CHECK(inbox.kept_bytes() == 0);
}

TEST_CASE("MQTT 3: the payload of a message that is too large is skipped and never kept") {
  mqtt::Publish large;
  large.qos = mqtt::QoS::exactly_once;
  large.packet_id = 9;
  large.topic = "camera";
  large.payload.assign(kSizeMax, 'x');
  std::string bytes = connect(mqtt::Version::v311);
  mqtt::encode(mqtt::Packet(large), mqtt::Version::v311, bytes);
  bytes += publish(mqtt::Version::v311, "next");
  for (const std::size_t piece :
       {std::size_t{1}, std::size_t{7}, std::size_t{4'096}, bytes.size()}) {
    Inbox inbox;
    std::vector<Event> events;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      inbox.parse(ByteView(bytes).substr(at, piece), kFrom, kSizeMax, events);
      CHECK(inbox.kept_bytes() < 200);
    }
    REQUIRE(events.size() == 3);
    const auto& taken = std::get<mqtt::Publish>(std::get<Received>(events[1]).packet);
    CHECK((taken.too_large && taken.topic == "camera" && taken.packet_id == 9));
    CHECK(taken.payload.starts_with("a packet of 10013 bytes, but at most 10000 are accepted"));
    CHECK(payload_of(events[2]) == "next");
  }
}

TEST_CASE("MQTT 3: a topic that does not fit into a packet that is too large is no message") {
  Inbox inbox;
  std::vector<Event> events;
  inbox.parse(connect(mqtt::Version::v311), kFrom, 128, events);
  inbox.parse("\x30\xC8\x01\xFF\xFF" + std::string(198, 'x'), kFrom, 128, events);
  REQUIRE(events.size() == 2);
  CHECK(std::holds_alternative<Malformed>(events[1]));
}

TEST_CASE("the inbox says how many bytes would complete a packet") {
  Inbox inbox;
  std::vector<Event> events;
  inbox.parse(connect(mqtt::Version::v5), kFrom, kSizeMax, events);
  const std::string packet = publish(mqtt::Version::v5, std::string(300, 'x'));
  CHECK(inbox.missing_bytes(packet.substr(0, 2)) == 0);  // The size is still unknown.
  CHECK(inbox.missing_bytes(packet.substr(0, 100)) == packet.size() - 100);
  inbox.parse(packet.substr(0, 100), kFrom, kSizeMax, events);
  CHECK(inbox.missing_bytes(packet.substr(100, 50)) == packet.size() - 150);
  CHECK(inbox.missing_bytes(packet.substr(100) + packet) == 0);
}

}  // namespace tandemq
