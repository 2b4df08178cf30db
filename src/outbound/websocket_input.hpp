// WebSocketInput: frames of the peer in, the bytes in their binary messages out, in place and as
// they come: nothing is put together, for packets of MQTT need not begin or end with a frame
// [MQTT-6.0.0-2]. Between two frames it holds no memory (RFC 6455 sections 5 and 7). Touches no
// socket.
// Owned by a WebSocketStream or a ClientWebSocket, and used on its thread.
#pragma once

#include "base/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace tandemq {

// Opcodes of RFC 6455 section 5.2; those of control frames have the bit kWebSocketControl.
inline constexpr std::uint8_t kWebSocketContinuation = 0x0;
inline constexpr std::uint8_t kWebSocketText = 0x1;
inline constexpr std::uint8_t kWebSocketBinary = 0x2;
inline constexpr std::uint8_t kWebSocketControl = 0x8;
inline constexpr std::uint8_t kWebSocketClose = 0x8;
inline constexpr std::uint8_t kWebSocketPing = 0x9;
inline constexpr std::uint8_t kWebSocketPong = 0xA;

// Codes of RFC 6455 section 7.4.1.
inline constexpr std::uint16_t kWebSocketNormal = 1'000;
inline constexpr std::uint16_t kWebSocketProtocolError = 1'002;
inline constexpr std::uint16_t kWebSocketUnsupportedData = 1'003;
inline constexpr std::uint16_t kWebSocketTooBig = 1'009;

// Four times the largest packet there is; no client has a reason to send such a frame.
inline constexpr std::uint64_t kWebSocketFrameMax = 1'073'741'824;

class WebSocketInput {
 public:
  enum class From : std::uint8_t { client, server };  // Only a client masks its frames.

  WebSocketInput() = default;
  explicit WebSocketInput(From from) : from_(from) {}

  struct Parsed {
    std::size_t size = 0;             // Bytes of MQTT, now at the front of what was given.
    std::optional<std::string> ping;  // The last one is the only one that wants an answer.
    std::uint16_t close = 0;          // Not 0: the connection ends with this code,
    std::string reason;               // for this reason; nothing behind it was read.
    bool invalid = false;             // The end is due to an invalid frame, not to a close frame.
  };

  // After an end it takes no more.
  Parsed parse(std::span<char> bytes);

  [[nodiscard]] bool in_frame() const { return frame_ != nullptr; }

 private:
  struct Frame {
    std::string header;  // As far as it has come; what follows is known once it is whole.
    bool begun = false;
    bool final = false;  // The last one of its message.
    std::uint8_t opcode = 0;
    std::string mask;
    std::uint64_t size = 0;    // Of the payload,
    std::uint64_t offset = 0;  // of which so much has come.
    std::string control;       // The payload of a ping or a close.
  };

  void begin(Frame& frame, Parsed& parsed);
  std::size_t read_payload(Frame& frame, std::span<char> bytes, std::size_t at, Parsed& parsed);
  void end(const Frame& frame, Parsed& parsed);
  void fail(std::uint16_t code, const char* reason, Parsed& parsed);
  void parse_close(ByteView body, Parsed& parsed);

  std::unique_ptr<Frame> frame_;  // Null between frames.
  bool in_message_ = false;       // Of which the last frame has not come.
  bool ended_ = false;
  From from_ = From::client;
};

}  // namespace tandemq
