#include "outbound/websocket_input.hpp"

#include "base/utf8.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kControlSizeMax = 125;

constexpr std::uint16_t kInvalidText = 1'007;
constexpr std::uint16_t kReservedCodes[] = {1'004, 1'005, 1'006};
constexpr std::uint16_t kAssignedCodesEnd = 1'015;  // The first code after the assigned ones.
// The start of the range for libraries and applications.
constexpr std::uint16_t kFreeCodesBegin = 3'000;
constexpr std::uint16_t kFreeCodesEnd = 5'000;  // The end of that range, exclusive.

// Returns the size of the header that begins with these bytes, which its second byte determines.
std::size_t header_size(ByteView begun) {
  if (begun.size() < 2) return 2;
  const unsigned length = begun[1] & 0x7F;
  const bool masked = (begun[1] & 0x80) != 0;
  return 2U + (length == 127 ? 8U : length == 126 ? 2U : 0U) + (masked ? 4U : 0U);
}

bool may_be_sent(std::uint16_t code) {
  if (code >= kFreeCodesBegin) return code < kFreeCodesEnd;
  return code >= kWebSocketNormal && code < kAssignedCodesEnd &&
         std::find(std::begin(kReservedCodes), std::end(kReservedCodes), code) ==
             std::end(kReservedCodes);
}

}  // namespace

WebSocketInput::Parsed WebSocketInput::parse(std::span<char> bytes) {
  Parsed parsed;
  Frame frame = frame_ ? std::move(*frame_) : Frame{};
  frame_.reset();
  for (std::size_t at = 0; !ended_ && at < bytes.size();) {
    if (!frame.begun) {
      frame.header += bytes[at++];
      if (frame.header.size() < header_size(frame.header)) continue;
      begin(frame, parsed);
      if (ended_) break;
    }
    at += read_payload(frame, bytes, at, parsed);
    if (frame.offset == frame.size) end(std::exchange(frame, {}), parsed);
  }
  if (!ended_ && !frame.header.empty()) frame_ = std::make_unique<Frame>(std::move(frame));
  return parsed;
}

void WebSocketInput::begin(Frame& frame, Parsed& parsed) {
  const auto refuse = [&](const char* reason) { fail(kWebSocketProtocolError, reason, parsed); };
  Reader reader(frame.header);
  const unsigned first = reader.u8();
  const unsigned length = reader.u8() & 0x7FU;
  frame.begun = true;
  frame.final = (first & 0x80U) != 0;
  frame.opcode = first & 0xFU;
  frame.size = length == 127 ? reader.u64() : length == 126 ? reader.u16() : length;
  frame.mask = reader.remaining();
  const std::uint64_t size_min = length == 127 ? 0x1'0000U : length == 126 ? 126U : 0U;
  const bool control = (frame.opcode & kWebSocketControl) != 0;
  if (frame.size < size_min || frame.size >> 63U != 0 ||
      (control && (!frame.final || frame.size > kControlSizeMax)))
    return refuse("a frame is malformed");
  if (frame.mask.empty() != (from_ == From::server))
    return refuse(frame.mask.empty() ? "a frame is not masked" : "a frame from a server is masked");
  frame.mask.resize(4);  // A mask of zeros changes nothing.
  if ((first & 0x70U) != 0) return refuse("a frame uses an extension, but none was negotiated");
  switch (frame.opcode) {
    case kWebSocketPing:
    case kWebSocketPong:
    case kWebSocketClose:
      return;
    case kWebSocketBinary:
      if (in_message_) return refuse("a message begins before the previous one has ended");
      break;
    case kWebSocketContinuation:
      if (!in_message_) return refuse("a frame continues no message");
      break;
    case kWebSocketText:  // [MQTT-6.0.0-1]
      return fail(kWebSocketUnsupportedData, "a text frame; MQTT is binary", parsed);
    default:
      return refuse("a frame has an unknown opcode");
  }
  if (frame.size > kWebSocketFrameMax)
    return fail(kWebSocketTooBig, "a frame of more than a gigabyte", parsed);
  in_message_ = !frame.final;
}

// Unmasks payload into the consumed front of `bytes`, after the payload that is already there.
// Returns the number of bytes read.
std::size_t WebSocketInput::read_payload(Frame& frame, std::span<char> bytes, std::size_t at,
                                         Parsed& parsed) {
  const std::size_t count = std::min<std::uint64_t>(bytes.size() - at, frame.size - frame.offset);
  char* const to = bytes.data() + parsed.size;
  for (std::size_t i = 0; i < count; ++i)
    to[i] = static_cast<char>(bytes[at + i] ^ frame.mask[(frame.offset + i) % 4]);
  frame.offset += count;
  if ((frame.opcode & kWebSocketControl) != 0) {
    frame.control.append(to, count);
  } else {
    parsed.size += count;
  }
  return count;
}

void WebSocketInput::end(const Frame& frame, Parsed& parsed) {
  if (frame.opcode == kWebSocketPing) parsed.ping = frame.control;
  if (frame.opcode == kWebSocketClose) parse_close(frame.control, parsed);
}

void WebSocketInput::fail(std::uint16_t code, const char* reason, Parsed& parsed) {
  ended_ = true;
  parsed.close = code;
  parsed.invalid = true;
  parsed.reason = std::string("WebSocket: ") + reason;
}

void WebSocketInput::parse_close(ByteView body, Parsed& parsed) {
  Reader reader(body);
  const std::uint16_t code = body.empty() ? kWebSocketNormal : reader.u16();
  if (!reader.ok() || !may_be_sent(code))
    return fail(kWebSocketProtocolError, "a close without a valid code", parsed);
  if (!is_payload_utf8(reader.remaining()))
    return fail(kInvalidText, "the reason in a close frame is not UTF-8", parsed);
  ended_ = true;
  parsed.close = code;
  parsed.reason = from_ == From::client ? "closed by the client" : "closed by the server";
}

}  // namespace tandemq
