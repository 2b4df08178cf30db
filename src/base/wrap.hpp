// Wraps text at word boundaries for a terminal. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace tandemq {

// The device that output is printed to. A file or a pipe has 0 columns, so its lines are neither
// truncated nor wrapped.
struct Screen {
  std::size_t columns = 0;
  bool colours = false;
};

// The escape sequences to use if Screen::colours is set.
inline constexpr std::string_view kRedText = "\x1b[31m";
inline constexpr std::string_view kYellowText = "\x1b[33m";
inline constexpr std::string_view kGreenText = "\x1b[32m";
inline constexpr std::string_view kPlainText = "\x1b[0m";

std::size_t width_of(std::string_view text);  // Returns the number of UTF-8 characters.
// Breaks `text` into lines of at most `columns` characters, unless `columns` is 0. Continuation
// lines begin with `indent` spaces, and the caller is assumed to have printed as many before the
// first line. A word that is too long gets its own line, with less indentation. A command at the
// end of the text (base/shell_word.hpp) is never broken.
std::string wrap(std::string_view text, std::size_t columns, std::size_t indent = 0);

}  // namespace tandemq
