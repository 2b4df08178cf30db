// Encodes packets. encode() handles every packet of both directions. The two hot cases have their
// own functions: encode_publish() writes a forwarded message straight from its parts, without
// building a Publish, and encode_ack() writes an acknowledgement. All append to `out`. Pure.
#pragma once

#include "mqtt/packet.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace tandemq::mqtt {

// Appends the packet. Properties and reason codes are omitted before MQTT 5, and the reason of a
// CONNACK is translated to a return code. Appends nothing if `version` cannot express the packet:
// an AUTH, a CONNACK whose reason has no return code, or a DISCONNECT with a reason other than
// success (before MQTT 5 only clients send DISCONNECT, and it cancels their will).
void encode(const Packet& packet, Version version, std::string& out);

void encode_ack(const Ack& packet, Version version, std::string& out);

// The parts of a forwarded PUBLISH. The views only need to be valid during the call.
struct PublishParts {
  std::string_view topic;  // Empty when the alias is known to the receiver.
  std::string_view payload;
  std::string_view forwarded;  // forwarded_properties(); ignored before 5.0.
  QoS qos = QoS::at_most_once;
  bool retain = false;
  bool dup = false;
  std::uint16_t packet_id = 0;
  std::uint16_t topic_alias = 0;  // 0 for no alias.
  std::optional<std::uint32_t> expiry_s;
  std::span<const std::uint32_t> subscription_ids;
};

void encode_publish(const PublishParts& parts, Version version, std::string& out);
// Appends a PUBLISH without its payload, which the caller sends from its own buffer.
void encode_publish_head(const PublishParts& parts, Version version, std::string& out);
// Return the size of the whole encoded packet in bytes.
std::size_t publish_size(const PublishParts& parts, Version version);
std::size_t encoded_size(const Packet& packet, Version version);

}  // namespace tandemq::mqtt
