#include "base/shell_word.hpp"

#include "base/text.hpp"

#include <algorithm>

namespace tandemq {
namespace {

// U+0080 to U+009F are control characters too; in UTF-8 they begin with 0xC2.
bool may_be_control(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte < 0x20U || byte == 0x7FU || byte == 0xC2U;
}

// Returns the $'a\x0ab' form of bash and zsh. It contains no quote, so other shells also treat it
// as plain text.
std::string with_escapes(std::string_view text) {
  std::string word = "$'";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20U && byte < 0x7FU && c != '\'' && c != '\\') {
      word += c;
    } else {
      word += "\\x" + format_hex(byte, 2);
    }
  }
  return word + "'";
}

}  // namespace

std::string shell_word(std::string_view text) {
  if (!text.empty() && is_alphanumeric_or("_-.,:/@+", text)) return std::string(text);
  if (std::any_of(text.begin(), text.end(), may_be_control)) return with_escapes(text);
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string shell_argument(std::string_view text) {
  return (text.starts_with('-') ? "-- " : "") + shell_word(text);
}

}  // namespace tandemq
