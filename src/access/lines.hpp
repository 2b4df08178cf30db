// LinesView iterates over the lines of a password or ACL file, trimmed and numbered from 1. It
// skips empty lines and comments, and must not outlive the text. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class LinesView {
 public:
  explicit LinesView(std::string_view text) : rest_(text) {}

  // Advances to the next line. Returns false at the end.
  bool next();

  std::string_view line() const { return line_; }
  std::uint32_t number() const { return number_; }

 private:
  std::string_view rest_;
  std::string_view line_;
  std::uint32_t number_ = 0;
};

struct LineChangesView {
  std::vector<std::string_view> removed;
  std::vector<std::string_view> added;
};
// Returns the lines, as LinesView yields them, whose removal and addition turn `before` into
// `after`. A line that has moved may be in both lists. Equal stretches are only compared as bytes.
LineChangesView changed_lines(std::string_view before, std::string_view after);

// Returns the position of the first password hash in the text, or npos.
std::size_t find_password_hash(std::string_view text);

// Quotes the text for a log message: shortens it, replaces control characters and invalid UTF-8
// with '?', and cuts it off before a password hash.
std::string in_quotes(std::string_view text);

}  // namespace tandemq
