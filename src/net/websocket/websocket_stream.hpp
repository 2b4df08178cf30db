// WebSocketStream: the frames of a connection that speaks MQTT over WebSocket, both ways. TLS, if
// any, is below it. It decides nothing. Owned by a ClientSocket; its hub's thread.
#pragma once

#include "net/websocket/websocket_output.hpp"
#include "outbound/websocket_input.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace tandemq {

struct WebSocketStream {
  struct End {
    std::uint16_t code = 0;
    std::string reason;
  };
  std::unique_ptr<End> end;  // Optional. The connection ends when all packets before are taken.
  WebSocketInput input;
  WebSocketOutput output;
};

// What an idle connection costs more than one without WebSocket.
static_assert(sizeof(WebSocketStream) <= 128, "docs/LISTENERS.md says so");

}  // namespace tandemq
