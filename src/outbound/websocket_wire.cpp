#include "outbound/websocket_wire.hpp"

#include "base/base64.hpp"

#include <array>

#include <openssl/sha.h>

namespace tandemq {

std::string websocket_accept(ByteView key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return encode_base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

void add_websocket_header(std::string& to, std::uint8_t opcode, std::size_t size, ByteView mask) {
  constexpr std::uint8_t kFinal = 0x80;
  const std::size_t length = size <= 125 ? size : size <= 0xFFFF ? 126 : 127;
  Writer writer(to);
  writer.u8(kFinal | opcode);
  writer.u8(static_cast<std::uint8_t>(mask.empty() ? length : length | 0x80U));
  if (length == 126) writer.u16(static_cast<std::uint16_t>(size));
  if (length == 127) writer.u64(size);
  to += mask;
}

void add_masked_frame(std::string& to, std::uint8_t opcode, ByteView payload, ByteView mask) {
  add_websocket_header(to, opcode, payload.size(), mask);
  const std::size_t begin = to.size();
  to += payload;
  for (std::size_t i = 0; i < payload.size(); ++i)
    to[begin + i] = static_cast<char>(payload[i] ^ mask[i % kWebSocketMaskBytes]);
}

}  // namespace tandemq
