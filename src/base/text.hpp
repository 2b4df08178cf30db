// Small operations on text: trimming, splitting, joining, letter case, numbers and hexadecimal
// digits. Only ASCII letters have a case, and nothing depends on the locale. A returned view points
// into the argument, so the argument must outlive it. Pure.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::string_view kBlanks = " \t";
inline constexpr std::string_view kBlanksAndCr = " \t\r";  // For a line that may end with CR LF.
inline constexpr std::string_view kWhitespace = " \t\r\n\v\f";

// Returns `text` with all leading and trailing `characters` removed.
std::string_view trim(std::string_view text, std::string_view characters = kWhitespace);

// Removes the text up to and including the first separator from `rest`, and returns it without the
// separator. Takes all of `rest` if it has no separator.
inline std::string_view take_until(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(part.size() + (part.size() < rest.size() ? 1 : 0));
  return part;
}
// Returns the first word of `rest`, which ends at a blank or tab, and removes it together with the
// whitespace around it.
std::string_view take_word(std::string_view& rest);

// Splits `text` at each separator, and keeps empty fields: "a,,b," has four, and "" has one.
std::vector<std::string_view> split(std::string_view text, char separator);
// Returns the lines without their line feeds. The last line needs none, and "" has no line.
std::vector<std::string_view> split_lines(std::string_view text);
// Returns the words between runs of separators. No word is empty.
std::vector<std::string> split_words(std::string_view text,
                                     std::string_view separators = kWhitespace);

// Appends `item` to `list`, after the separator unless the list is empty.
void append_item(std::string& list, std::string_view item, std::string_view separator = ", ");

// Joins the items: "a, b, c". Those after the first `shown_max` are counted: "a, b and 7 more".
template <class Strings>
std::string join(const Strings& items, std::string_view separator = ", ",
                 std::size_t shown_max = SIZE_MAX) {
  std::string text;
  std::size_t shown = 0;
  for (const auto& item : items) {
    if (shown == shown_max) return text + " and " + std::to_string(items.size() - shown) + " more";
    if (shown++ > 0) text += separator;
    text += item;
  }
  return text;
}

// Puts `text` between single quotes, and escapes nothing.
std::string quote(std::string_view text);
// Returns the count and the noun, with an "s" unless the count is 1: "1 message", "2 messages".
std::string plural(std::uint64_t count, std::string_view noun);

std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);
bool equals_ignoring_case(std::string_view one, std::string_view other);
// Returns the number of leading bytes that both texts have in common, at the speed of memcmp().
std::size_t common_prefix_size(std::string_view one, std::string_view other);
// Returns whether `text` consists of one or more decimal digits.
bool is_digits(std::string_view text);
// Returns whether `text` has only ASCII letters, digits and characters of `punctuation`. An empty
// text passes.
bool is_alphanumeric_or(std::string_view punctuation, std::string_view text);

// Parses the integer at the start of `rest` and removes it. Accepts a '-' if Number is signed, but
// no '+', whitespace or "0x". Returns nothing, and leaves `rest` alone, if there is no integer or
// it does not fit.
template <class Number>
std::optional<Number> take_number(std::string_view& rest, int base = 10) {
  Number value = 0;
  const auto parsed = std::from_chars(rest.data(), rest.data() + rest.size(), value, base);
  if (parsed.ec != std::errc()) return std::nullopt;
  rest.remove_prefix(static_cast<std::size_t>(parsed.ptr - rest.data()));
  return value;
}

// Parses the integer at the start of `text`, and ignores the rest. Returns nothing if there is no
// integer or it does not fit.
template <class Number>
std::optional<Number> leading_number(std::string_view text, int base = 10) {
  return take_number<Number>(text, base);
}

// Parses all of `text` as an integer. Returns nothing if it does not fit, or if the text has
// anything else, even a '+' or whitespace.
template <class Number>
std::optional<Number> parse_number(std::string_view text, int base = 10) {
  const auto value = take_number<Number>(text, base);
  if (!value || !text.empty()) return std::nullopt;
  return *value;
}

// Returns the lowest `digits` hexadecimal digits of `value`, in lower case and with leading zeros.
std::string format_hex(std::uint64_t value, std::size_t digits = 16);

// Returns two lower-case hexadecimal digits for each element, which is a char or an unsigned char.
template <class Bytes>
std::string encode_hex(const Bytes& bytes) {
  std::string text;
  for (const auto byte : bytes) text += format_hex(static_cast<unsigned char>(byte), 2);
  return text;
}
// Converts pairs of hexadecimal digits, in either case, to bytes. Returns nothing for other text.
std::optional<std::string> decode_hex(std::string_view text);

}  // namespace tandemq
