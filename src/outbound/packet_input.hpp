// PacketInput turns the bytes of one connection into packets, with the size limit of a listener. It
// buffers one incomplete packet at most. Pure. Owned by an MqttConnection.
#pragma once

#include "base/result.hpp"
#include "base/wire.hpp"
#include "mqtt/frame.hpp"
#include "mqtt/packet.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

class PacketInput {
 public:
  // Creates a decoder for packets of up to `packet_size_max` bytes, including the fixed header.
  PacketInput(mqtt::Version version, std::uint32_t packet_size_max)
      : version_(version), packet_size_max_(packet_size_max) {}

  // Buffers received bytes. Afterwards, call next() until it returns no packet.
  void append(ByteView bytes);

  // Returns the next packet, or nothing if more bytes are needed. An error ends the connection;
  // its text is a clause without a subject: "sends a packet that ...".
  //
  // A PUBLISH above the limit is not an error, because the broker would repeat it on each
  // connection: it is returned with `too_large` set, and its payload is skipped. An invalid PUBLISH
  // is returned with an invalid or empty topic, for the same reason.
  Result<std::optional<mqtt::Packet>> next();

 private:
  Result<std::optional<mqtt::Packet>> skip_too_large(ByteView rest, const mqtt::Frame& frame);

  const mqtt::Version version_;
  const std::uint32_t packet_size_max_;
  std::string buffer_;
  std::size_t used_ = 0;       // Bytes at the front of the buffer that next() has consumed.
  std::size_t skip_left_ = 0;  // Bytes of an oversized PUBLISH that have not arrived yet.
};

}  // namespace tandemq
