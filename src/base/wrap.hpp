// wrap: breaks text into lines for a terminal, between words. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace tandemq {

// What an answer is printed to. A file or a pipe has no columns: nothing is cut or wrapped there.
struct Screen {
  std::size_t columns = 0;
  bool colours = false;
};

// For Screen::colours.
inline constexpr std::string_view kRedText = "\x1b[31m";
inline constexpr std::string_view kYellowText = "\x1b[33m";
inline constexpr std::string_view kGreenText = "\x1b[32m";
inline constexpr std::string_view kPlainText = "\x1b[0m";

std::size_t width_of(std::string_view text);  // In characters, not bytes.
// Lines of at most `columns` characters; 0: one line. Those behind the first begin with `indent`
// blanks; the first one has that much room less, too. A longer word gets a line of its own, with
// fewer blanks. A command at the end (base/shell_word.hpp) counts as one word.
std::string wrap(std::string_view text, std::size_t columns, std::size_t indent = 0);

}  // namespace tandemq
