// Finds the boundaries of MQTT Control Packets in a byte stream (section 2.1). It reads only the
// fixed header, so an oversized packet is rejected before it is buffered. Pure.
#pragma once

#include "base/wire.hpp"

#include <cstdint>

namespace tandemq::mqtt {

// The largest packet that the format allows: 5 bytes of header and the Remaining Length.
inline constexpr std::uint32_t kPacketSizeMax = 268'435'460;

enum class FrameStatus : std::uint8_t {
  complete,   // The first `size` bytes are one packet.
  need_more,  // The packet is incomplete. `size` is its full size, or 0 if that is unknown.
  malformed,  // The Remaining Length has more than four bytes, or the packet type is 0.
  too_large,  // `size` is over the limit (0x95).
};

struct Frame {
  FrameStatus status = FrameStatus::need_more;
  std::size_t size = 0;
  std::size_t header_size = 0;  // The size of the fixed header; 0 if that is incomplete.
};

// Returns the size of the first packet in `input`, and whether it is complete, incomplete,
// malformed or too large. `size_max` applies to the whole packet, as Maximum Packet Size does
// (3.1.2.11.4).
Frame cut_frame(ByteView input, std::uint32_t size_max);

// Returns whether the Remaining Length of a complete frame has more bytes than it needs. Only
// MQTT 5 forbids that [MQTT-1.5.5-1]; some small clients of 3.1.1 always write two bytes.
inline bool has_padded_length(ByteView frame, std::size_t header_size) {
  return header_size > 2 && frame[header_size - 1] == 0;
}

}  // namespace tandemq::mqtt
