// Validates UTF-8, and escapes untrusted text for display. MQTT requires strings to be well-formed,
// without surrogates and without U+0000 [MQTT-1.5.4-1, -2]. Pure.
#pragma once

#include "base/wire.hpp"

#include <cstdint>
#include <cstring>
#include <string>

namespace tandemq {

// Returns whether `text` is valid as a UTF-8 Encoded String of MQTT.
bool is_mqtt_utf8(ByteView text);
// Returns whether `payload` is well-formed UTF-8, as Payload Format Indicator 1 requires. Unlike an
// MQTT string, it may contain U+0000.
bool is_payload_utf8(ByteView payload);

// Returns whether well-formed text contains any of U+0000 to U+001F or U+007F to U+009F.
bool has_control_character(ByteView text);

// Returns untrusted text in a form that cannot control a terminal or forge a log line. Control
// characters and invalid UTF-8 become \xNN. Characters that change the writing direction or
// separate lines become \uNNNN.
std::string sanitize(ByteView text);
// Escapes control characters and invalid UTF-8 like sanitize(), but keeps line feeds and tabs.
std::string sanitize_lines(ByteView text);
// Escapes the control characters in serialized JSON as \uNNNN, which makes it safe for a terminal
// and does not change its value. Keeps line feeds.
std::string sanitize_json(ByteView json);

// Returns whether `text` is ASCII without U+0000 and wildcards. Most topics are, and their
// characters need no further check. Tests eight bytes at a time.
bool is_plain_topic(ByteView text);

namespace swar {

inline constexpr std::uint64_t kEach = 0x0101010101010101U;
inline constexpr std::uint64_t kHigh = 0x8080808080808080U;

// Returns a mask with the high bit of each byte that is 0 in `word`. Bytes above a zero byte may be
// marked too.
constexpr std::uint64_t zeros(std::uint64_t word) {
  return (word - kEach) & ~word & kHigh;
}

constexpr std::uint64_t not_plain(std::uint64_t word) {
  return (word & kHigh) | zeros(word) | zeros(word ^ (kEach * '+')) | zeros(word ^ (kEach * '#'));
}

inline std::uint64_t word_at(const char* bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return word;
}

}  // namespace swar

inline bool is_plain_topic(ByteView text) {
  if (text.size() < 8) {
    for (const char byte : text)
      if (static_cast<signed char>(byte) <= 0 || byte == '+' || byte == '#') return false;
    return true;
  }
  std::uint64_t found = swar::not_plain(swar::word_at(text.data() + text.size() - 8));
  for (std::size_t at = 0; at + 8 < text.size(); at += 8)
    found |= swar::not_plain(swar::word_at(text.data() + at));
  return found == 0;
}

}  // namespace tandemq
