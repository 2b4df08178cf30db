// The decoders for each packet type. Each reads one packet's body and returns the error, if any.
// decode() selects one, and then checks that no bytes are left over. Private to src/mqtt; pure.
#pragma once

#include "base/utf8.hpp"
#include "mqtt/decode.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace tandemq::mqtt {

struct PacketBody {
  Reader reader;  // The bytes after the fixed header.
  PacketType type;
  std::uint8_t flags;  // The low four bits of the first byte.
  Version version;
  bool has_padded_length = false;
};

// The error of a decoder; empty on success.
using Fault = std::optional<DecodeError>;

Fault malformed(std::string_view why);
Fault protocol_error(std::string_view why);

// Reads the property list of an MQTT 5 packet. Reads nothing in earlier versions.
Fault read_properties(PacketBody& body, PropertyPlace place, Properties& out);
// Reads a UTF-8 Encoded String. The error calls it `name`.
Fault read_text(PacketBody& body, std::string_view name, std::string& out);
// Reads a Packet Identifier, which must not be zero [MQTT-2.2.1-3].
Fault read_packet_id(PacketBody& body, std::uint16_t& out);
bool has_wildcard_character(std::string_view topic);

Fault read_packet(PacketBody& body, Connect& out);
Fault read_packet(PacketBody& body, Connack& out);
Fault read_packet(PacketBody& body, Publish& out);
Fault read_packet(PacketBody& body, Ack& out);
Fault read_packet(PacketBody& body, Subscribe& out);
Fault read_packet(PacketBody& body, Unsubscribe& out);
Fault read_packet(PacketBody& body, SubscriptionAck& out);
Fault read_packet(PacketBody& body, Ping& out);
Fault read_packet(PacketBody& body, Disconnect& out);
Fault read_packet(PacketBody& body, Auth& out);

}  // namespace tandemq::mqtt
