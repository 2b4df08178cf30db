#include "base/utf8.hpp"

#include "base/text.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace tandemq {
namespace {

bool continues(char byte) {
  return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U;
}

// Returns the length of the first sequence, or 0 if it is not well-formed (Unicode table 3-7).
std::size_t sequence_size(ByteView text) {
  const auto first = static_cast<unsigned char>(text[0]);
  if (first < 0x80) return 1;
  const std::size_t size = first < 0xC2   ? 0
                           : first < 0xE0 ? 2
                           : first < 0xF0 ? 3
                           : first < 0xF5 ? 4
                                          : 0;
  if (size == 0 || text.size() < size) return 0;
  for (std::size_t i = 1; i < size; ++i)
    if (!continues(text[i])) return 0;
  const auto second = static_cast<unsigned char>(text[1]);
  const bool overlong = (first == 0xE0 && second < 0xA0) || (first == 0xF0 && second < 0x90);
  const bool surrogate = first == 0xED && second >= 0xA0;
  const bool beyond = first == 0xF4 && second >= 0x90;
  return overlong || surrogate || beyond ? 0 : size;
}

bool is_ascii_8(const char* bytes) {
  return (swar::word_at(bytes) & swar::kHigh) == 0;
}

// Decodes a well-formed sequence.
std::uint32_t code_point(ByteView sequence) {
  std::uint32_t point = static_cast<unsigned char>(sequence[0]);
  if (sequence.size() > 1) point &= 0x7FU >> sequence.size();
  for (const char byte : sequence.substr(1))
    point = point << 6U | (static_cast<unsigned char>(byte) & 0x3FU);
  return point;
}

bool needs_escape(std::uint32_t point) {
  return point < 0x20 || (point >= 0x7F && point <= 0x9F) || point == 0x200E || point == 0x200F ||
         (point >= 0x2028 && point <= 0x202E) || (point >= 0x2066 && point <= 0x2069);
}

// Escapes the control characters that are not in `kept`. With `short_form`, uses \xNN up to U+00FF.
std::string escape_controls(ByteView text, ByteView kept, bool short_form) {
  std::string out;
  out.reserve(text.size());
  while (true) {
    const auto special = std::ranges::find_if(text, [](char c) { return c < ' ' || c > '~'; });
    const auto plain_size = static_cast<std::size_t>(special - text.begin());
    out.append(text.substr(0, plain_size));
    text.remove_prefix(plain_size);
    if (text.empty()) return out;
    const std::size_t size = sequence_size(text);
    const ByteView sequence = text.substr(0, std::max<std::size_t>(size, 1));
    text.remove_prefix(sequence.size());
    const std::uint32_t point = code_point(sequence);
    if (size != 0 && (!needs_escape(point) || kept.find(sequence) != ByteView::npos)) {
      out.append(sequence);
      continue;
    }
    const bool is_short = short_form && point <= 0xFF;
    out.append(is_short ? "\\x" : "\\u").append(format_hex(point, is_short ? 2 : 4));
  }
}

}  // namespace

bool is_payload_utf8(ByteView payload) {
  while (!payload.empty()) {
    if (payload.size() >= 8 && is_ascii_8(payload.data())) {
      payload.remove_prefix(8);
      continue;
    }
    const std::size_t size = sequence_size(payload);
    if (size == 0) return false;
    payload.remove_prefix(size);
  }
  return true;
}

bool is_mqtt_utf8(ByteView text) {
  return (text.empty() || std::memchr(text.data(), 0, text.size()) == nullptr) &&
         is_payload_utf8(text);
}

bool has_control_character(ByteView text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte < 0x20 || byte == 0x7F) return true;
    // U+0080 to U+009F are C2 80 to C2 9F.
    if (byte == 0xC2 && i + 1 < text.size() && static_cast<unsigned char>(text[i + 1]) < 0xA0)
      return true;
  }
  return false;
}

std::string sanitize(ByteView text) {
  return escape_controls(text, "", true);
}

std::string sanitize_lines(ByteView text) {
  return escape_controls(text, "\n\t", true);
}

std::string sanitize_json(ByteView json) {
  return escape_controls(json, "\n", false);
}

}  // namespace tandemq
