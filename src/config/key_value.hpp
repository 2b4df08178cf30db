// Reads a line of tandemq.conf, of a bridge file or of a sink's file. Pure; any thread.
//
// A '#' at the start of a line or after a blank begins a comment, unless it can be part of the
// value. That is so for the filter in the rule "WORD topic #", and for the free text of a bridge or
// a sink, such as a password or a topic, which extends to the end of the line.
#pragma once

#include <string_view>

namespace tandemq {

// All views are trimmed, and point into the line.
struct KeyValueLine {
  explicit KeyValueLine(std::string_view line);

  [[nodiscard]] bool is_comment() const { return text.empty(); }  // Also true for an empty line.
  [[nodiscard]] bool is_heading() const { return text.starts_with('['); }
  [[nodiscard]] bool is_pair() const { return text.find('=') != std::string_view::npos; }
  // Returns the value without its comment.
  [[nodiscard]] std::string_view value() const;
  // Returns the value of a key that takes "WORD topic FILTER", without its comment.
  [[nodiscard]] std::string_view rule() const;

  std::string_view text;       // The line without its comment.
  std::string_view key;        // Everything before the first '=', even in a comment.
  std::string_view free_text;  // Everything after the first '='.
};

}  // namespace tandemq
