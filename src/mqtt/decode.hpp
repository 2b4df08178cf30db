// Decodes one complete packet, or returns the reason code with which to close the connection. It
// checks everything that the packet alone determines: flags, lengths, UTF-8, allowed properties and
// reserved bits. The broker checks whatever depends on the session or on limits. Packets of both
// directions are accepted, so the broker must reject those that a client may not send. Pure.
#pragma once

#include "mqtt/packet.hpp"

#include <optional>
#include <string>
#include <tl/expected.hpp>

namespace tandemq::mqtt {

struct DecodeError {
  ReasonCode reason = ReasonCode::malformed_packet;
  std::string why;  // The message for the log and the Reason String.
  // The version in which to send the CONNACK for a rejected CONNECT. For an unknown protocol level
  // it is the nearest known version. Empty if no CONNACK can be sent.
  std::optional<Version> connect_version;
};

// Decodes `frame`, which is exactly one packet. `version` is the connection's version. It is
// ignored for a CONNECT, which names its own; an unknown one is unsupported_protocol_version.
tl::expected<Packet, DecodeError> decode(ByteView frame, Version version);
// Decodes the packet in `frame` into `out`, which avoids a move. `header_size` is the size of its
// fixed header. Returns nothing on success, or else the error, and `out` is then unspecified.
std::optional<DecodeError> decode_into(ByteView frame, std::size_t header_size, Version version,
                                       Packet& out);

}  // namespace tandemq::mqtt
