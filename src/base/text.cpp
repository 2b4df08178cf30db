#include "base/text.hpp"

#include "base/fmt.hpp"

#include <algorithm>

namespace tandemq {
namespace {

char lower_letter(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

char upper_letter(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

void skip_leading(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

}  // namespace

std::string_view trim(std::string_view text, std::string_view characters) {
  skip_leading(text, characters);
  return text.substr(0, text.find_last_not_of(characters) + 1);
}

std::string_view take_word(std::string_view& rest) {
  skip_leading(rest, kWhitespace);
  const std::string_view word = rest.substr(0, rest.find_first_of(kBlanks));
  rest.remove_prefix(word.size());
  skip_leading(rest, kWhitespace);
  return word;
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> fields;
  const bool ends_empty = text.empty() || text.back() == separator;
  while (!text.empty()) fields.push_back(take_until(text, separator));
  if (ends_empty) fields.push_back(text);
  return fields;
}

std::vector<std::string_view> split_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) lines.push_back(take_until(text, '\n'));
  return lines;
}

std::vector<std::string> split_words(std::string_view text, std::string_view separators) {
  std::vector<std::string> words;
  for (skip_leading(text, separators); !text.empty(); skip_leading(text, separators)) {
    words.emplace_back(text.substr(0, text.find_first_of(separators)));
    text.remove_prefix(words.back().size());
  }
  return words;
}

void append_item(std::string& list, std::string_view item, std::string_view separator) {
  if (!list.empty()) list += separator;
  list += item;
}

std::string quote(std::string_view text) {
  return fmt::format("'{}'", text);
}

std::string plural(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string to_lower(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(), lower_letter);
  return lower;
}

std::string to_upper(std::string_view text) {
  std::string upper(text);
  std::ranges::transform(upper, upper.begin(), upper_letter);
  return upper;
}

bool equals_ignoring_case(std::string_view one, std::string_view other) {
  return std::ranges::equal(one, other, {}, lower_letter, lower_letter);
}

std::size_t common_prefix_size(std::string_view one, std::string_view other) {
  const std::size_t most = std::min(one.size(), other.size());
  if (one.data() == other.data()) return most;
  std::size_t size = 0;
  for (const std::size_t step : {4096U, 64U, 1U})
    while (size + step <= most && one.substr(size, step) == other.substr(size, step)) size += step;
  return size;
}

bool is_digits(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

bool is_alphanumeric_or(std::string_view punctuation, std::string_view text) {
  return std::ranges::all_of(text, [punctuation](char c) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return is_letter || (c >= '0' && c <= '9') || punctuation.find(c) != std::string_view::npos;
  });
}

std::string format_hex(std::uint64_t value, std::size_t digits) {
  std::string text(digits, '0');
  for (; digits > 0; value >>= 4U) text[--digits] = "0123456789abcdef"[value & 0x0FU];
  return text;
}

std::optional<std::string> decode_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (; !text.empty(); text.remove_prefix(2)) {
    const auto byte = parse_number<unsigned char>(text.substr(0, 2), 16);
    if (!byte) return std::nullopt;
    bytes += static_cast<char>(*byte);
  }
  return bytes;
}

}  // namespace tandemq
