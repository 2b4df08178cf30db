#include "base/wrap.hpp"

#include <algorithm>

namespace tandemq {

std::size_t width_of(std::string_view text) {
  return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;
  }));
}

std::string wrap(std::string_view text, std::size_t columns, std::size_t indent) {
  if (columns == 0 || indent + width_of(text) <= columns) return std::string(text);
  // A line break would turn the rest of a command into a second command.
  const std::size_t colon = text.starts_with("Usage: ") ? text.npos : text.find(": tandemqctl ");
  const std::size_t command_size = colon == text.npos ? 0 : text.size() - colon - 1;
  std::string out;
  std::size_t used = indent;
  while (!text.empty()) {
    const std::size_t end =
        text.size() == command_size ? text.size() : std::min(text.find(' ', 1), text.size());
    std::string_view word = text.substr(0, end);
    text.remove_prefix(end);
    if (used + width_of(word) > columns && used > 0) {
      if (word.starts_with(' ')) word.remove_prefix(1);
      used = std::min(indent, columns - std::min(columns, width_of(word)));
      out += "\n" + std::string(used, ' ');
    }
    out += word;
    used += width_of(word);
  }
  return out;
}

}  // namespace tandemq
