// excerpt: the part of a client's text that diagnostics keep. A client id, a user name or a topic
// may have 65,535 bytes, so a table that is bounded only by its number of rows is not small. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::size_t kExcerptMax = 512;  // Bytes.
inline constexpr std::string_view kExcerptEnd = "...";

// Returns `text` if it has at most `bytes_max` bytes. Otherwise returns its beginning, cut between
// two UTF-8 characters, and kExcerptEnd: at most `bytes_max` bytes together.
inline std::string excerpt(std::string_view text, std::size_t bytes_max = kExcerptMax) {
  if (text.size() <= bytes_max) return std::string(text);
  std::size_t size = bytes_max - kExcerptEnd.size();
  while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U) --size;
  std::string kept;
  kept.reserve(size + kExcerptEnd.size());
  kept.append(text.substr(0, size)).append(kExcerptEnd);
  return kept;
}

}  // namespace tandemq
