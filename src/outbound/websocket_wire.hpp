// websocket_wire: builds the handshake keys and frame headers of RFC 6455, for clients and servers.
// Pure functions; any thread.
#pragma once

#include "base/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace tandemq {

inline constexpr std::size_t kWebSocketKeyBytes = 16;
inline constexpr std::size_t kWebSocketMaskBytes = 4;

// Returns the Sec-WebSocket-Accept that belongs to a Sec-WebSocket-Key.
std::string websocket_accept(ByteView key);

// Appends the header of a final frame with `size` bytes of payload. A server passes no mask.
void add_websocket_header(std::string& to, std::uint8_t opcode, std::size_t size,
                          ByteView mask = {});
// Appends a whole frame of a client. `mask` has kWebSocketMaskBytes.
void add_masked_frame(std::string& to, std::uint8_t opcode, ByteView payload, ByteView mask);

}  // namespace tandemq
