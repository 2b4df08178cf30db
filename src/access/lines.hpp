// Iterates over the lines of a password or ACL file, trimmed and numbered from 1. Skips empty lines
// and comments. Must not outlive the text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

class LinesView {
 public:
  explicit LinesView(std::string_view text) : rest_(text) {}

  // Moves on to the next line; false at the end.
  bool next();

  std::string_view line() const { return line_; }
  std::uint32_t number() const { return number_; }

 private:
  std::string_view rest_;
  std::string_view line_;
  std::uint32_t number_ = 0;
};

// Returns the position of the first password hash in the text, or npos.
std::size_t find_password_hash(std::string_view text);

// The text between quotes, fit for a log: shortened, UTF-8, '?' for control characters. It ends
// before a password hash.
std::string in_quotes(std::string_view text);

}  // namespace tandemq
