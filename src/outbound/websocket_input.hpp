// WebSocketInput extracts the payload of binary messages from the peer's frames (RFC 6455 sections
// 5 and 7). It works in place and reassembles nothing, because MQTT packets need not be aligned
// with frames [MQTT-6.0.0-2]. Between two frames it holds no memory. Does no I/O. Owned by a
// WebSocketStream or a ClientWebSocket, and used on its thread.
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

// Close codes of RFC 6455 section 7.4.1.
inline constexpr std::uint16_t kWebSocketNormal = 1'000;
inline constexpr std::uint16_t kWebSocketProtocolError = 1'002;
inline constexpr std::uint16_t kWebSocketUnsupportedData = 1'003;
inline constexpr std::uint16_t kWebSocketTooBig = 1'009;

// Four times the largest MQTT packet. No client has a reason to send a larger frame.
inline constexpr std::uint64_t kWebSocketFrameMax = 1'073'741'824;

class WebSocketInput {
 public:
  enum class From : std::uint8_t { client, server };  // Only a client masks its frames.

  WebSocketInput() = default;
  explicit WebSocketInput(From from) : from_(from) {}

  struct Parsed {
    std::size_t size = 0;             // The number of MQTT bytes, now at the start of the input.
    std::optional<std::string> ping;  // The payload of the last ping; only that one needs a pong.
    std::uint16_t close = 0;          // The close code if the connection ends, or 0.
    std::string reason;               // The reason for the close. Later input was not read.
    bool invalid = false;  // Whether an invalid frame, not a close frame, caused the end.
  };

  // Parses frames, and moves their unmasked payload to the start of `bytes`. After a close frame or
  // an invalid frame, it ignores all input.
  Parsed parse(std::span<char> bytes);

  [[nodiscard]] bool in_frame() const { return frame_ != nullptr; }

 private:
  struct Frame {
    std::string header;  // The header so far. The fields below are set once it is complete.
    bool begun = false;
    bool final = false;  // Whether this is the last frame of its message.
    std::uint8_t opcode = 0;
    std::string mask;
    std::uint64_t size = 0;    // The size of the payload.
    std::uint64_t offset = 0;  // The payload bytes received so far.
    std::string control;       // The payload of a ping or a close.
  };

  void begin(Frame& frame, Parsed& parsed);
  std::size_t read_payload(Frame& frame, std::span<char> bytes, std::size_t at, Parsed& parsed);
  void end(const Frame& frame, Parsed& parsed);
  void fail(std::uint16_t code, const char* reason, Parsed& parsed);
  void parse_close(ByteView body, Parsed& parsed);

  std::unique_ptr<Frame> frame_;  // Null between frames.
  bool in_message_ = false;       // Whether a fragmented message awaits its last frame.
  bool ended_ = false;
  From from_ = From::client;
};

}  // namespace tandemq
