#include "base/text.hpp"

#include <array>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("trim removes only the given characters, at both ends") {
  CHECK(trim(" \t a b\r\n") == "a b");
  CHECK(trim(" a\r", kBlanks) == "a\r");
  CHECK(trim(" \t").empty());
  CHECK(trim("").empty());
}

TEST_CASE("fields and words are taken from the front") {
  std::string_view rest = "a,,b";
  CHECK(take_until(rest, ',') == "a");
  CHECK(take_until(rest, ',').empty());
  CHECK(take_until(rest, ',') == "b");
  CHECK(take_until(rest, ',').empty());
  rest = " topic \t a b ";
  CHECK(take_word(rest) == "topic");
  CHECK(rest == "a b ");
}

TEST_CASE("split keeps empty fields, split_lines drops the last line feed, words are never empty") {
  CHECK(join(split("a,,b,", ','), "|") == "a||b|");
  CHECK(split("", ',').size() == 1);
  CHECK(join(split_lines("a\n\nb\n"), "|") == "a||b");
  CHECK(join(split_lines("a\nb"), "|") == "a|b");
  CHECK(split_lines("").empty());
  CHECK(join(split_words("  a\tb \n c "), "|") == "a|b|c");
  CHECK(split_words(",,", ",").empty());
}

TEST_CASE("lists have separators between their items, and may be cut short") {
  const std::vector<std::string> names = {"a", "b", "c"};
  CHECK(join(names) == "a, b, c");
  CHECK(join(names, ", ", 3) == "a, b, c");
  CHECK(join(names, ", ", 2) == "a, b and 1 more");
  std::string list;
  append_item(list, "a");
  append_item(list, "b", "; ");
  CHECK(list == "a; b");
  CHECK(quote("a") == "'a'");
  CHECK(plural(1, "day") == "1 day");
  CHECK(plural(0, "day") == "0 days");
}

TEST_CASE("only ASCII letters have a case") {
  CHECK(to_lower("AZ@[\xC3\x84") == "az@[\xC3\x84");
  CHECK(to_upper("az`{") == "AZ`{");
  CHECK(equals_ignoring_case("Content-Length", "content-LENGTH"));
  CHECK_FALSE(equals_ignoring_case("Host", "Hosts"));
  CHECK(is_digits("09"));
  CHECK_FALSE(is_digits(""));
  CHECK_FALSE(is_digits("-1"));
  CHECK(is_alphanumeric_or("-", "aZ-9"));
  CHECK_FALSE(is_alphanumeric_or("-", "a_"));
}

TEST_CASE("a number has nothing around it, and fits its type") {
  CHECK(parse_number<int>("-12") == -12);
  CHECK(parse_number<unsigned>("0660", 8) == 0660U);
  for (const char* wrong : {"", "256", "-1", "+1", " 1", "1 ", "0x1"})
    CHECK_FALSE(parse_number<std::uint8_t>(wrong).has_value());
  CHECK(leading_number<int>("12\n") == 12);
  std::string_view rest = "7d";
  CHECK(take_number<int>(rest) == 7);
  CHECK_FALSE(take_number<int>(rest).has_value());
  CHECK(rest == "d");
}

TEST_CASE("hexadecimal digits are written in lower case and read in either") {
  CHECK(format_hex(0xAB) == "00000000000000ab");
  CHECK(format_hex(0x202E, 4) == "202e");
  CHECK(encode_hex(std::array<unsigned char, 2>{0, 0xFF}) == "00ff");
  CHECK(encode_hex(std::string("\x80z")) == "807a");
  CHECK(decode_hex("807A") == "\x80z");
  for (const char* wrong : {"8", "8g", "-1", " 1"}) CHECK_FALSE(decode_hex(wrong).has_value());
}
