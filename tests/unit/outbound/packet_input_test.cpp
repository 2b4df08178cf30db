#include "outbound/packet_input.hpp"

#include "mqtt/encode.hpp"
#include "tests/unit/broker/packets.hpp"

#include <vector>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a bridge skips the payload of an oversized message, and reads on behind it") {
  for (const mqtt::Version version : {mqtt::Version::v5, mqtt::Version::v311})
    for (const std::size_t chunk : {1U, 7U, 1'000U}) {
      std::string bytes;
      mqtt::encode(message("large", std::string(300, 'x'), 2, 9), version, bytes);
      mqtt::encode(message("small", "y"), version, bytes);
      PacketInput input(version, 100);
      std::vector<mqtt::Publish> got;
      for (std::size_t at = 0; at < bytes.size(); at += chunk) {
        input.append(ByteView(bytes).substr(at, chunk));
        while (auto packet = input.next().value()) got.push_back(std::get<mqtt::Publish>(*packet));
      }
      mqtt::Publish skipped = message("large", "", 2, 9);
      skipped.too_large = true;
      CHECK(got == std::vector{skipped, message("small", "y")});
    }
}

TEST_CASE("other oversized packets end the connection of a bridge before they have arrived") {
  for (const ByteView start : {"\x90\xFF\x01", "\x30\xFF\x01\x01\x01"}) {  // SUBACK; a long topic.
    PacketInput input(mqtt::Version::v5, 100);
    input.append(start);
    const auto packet = input.next();
    REQUIRE_FALSE(packet);
    CHECK(packet.error().text == "sends a packet of 258 bytes, and limits.max_packet_size is 100");
  }
}

TEST_CASE("a CONNACK of MQTT 3.1.1 in response to MQTT 5 refuses the version") {
  PacketInput input(mqtt::Version::v5, 100);
  input.append({"\x20\x02\x00\x01", 4});
  CHECK(std::get<mqtt::Connack>(*input.next().value()).reason ==
        mqtt::ReasonCode::unsupported_protocol_version);
}

TEST_CASE("of an invalid PUBLISH the packet id is kept, so that it can be acknowledged") {
  PacketInput input(mqtt::Version::v311, 100);
  input.append({"\x32\x05\x00\x01\xFF\x00\x09", 7});
  CHECK(std::get<mqtt::Publish>(*input.next().value()) == message("", "", 1, 9));
}

TEST_CASE("a bridge accepts a padded Remaining Length unless it speaks MQTT 5") {
  const auto accepts = [](mqtt::Version version, ByteView bytes) {
    PacketInput input(version, 100);
    input.append(bytes);
    return input.next().has_value();
  };
  CHECK(accepts(mqtt::Version::v311, {"\x40\x82\x00\x00\x01", 5}));
  CHECK_FALSE(accepts(mqtt::Version::v5, {"\x40\x82\x00\x00\x01", 5}));
  CHECK_FALSE(accepts(mqtt::Version::v5, {"\x40\x83\x00\x00\x01\x87", 6}));
}

}  // namespace tandemq
