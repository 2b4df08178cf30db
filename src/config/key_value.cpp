#include "config/key_value.hpp"

#include "base/text.hpp"
#include "config/rule_text.hpp"

namespace tandemq {
namespace {

// Returns the text before the first comment that begins at the index `from` or later.
std::string_view before_comment(std::string_view text, std::size_t from = 0) {
  for (std::size_t i = from; i < text.size(); ++i)
    if (text[i] == '#' && (i == 0 || text[i - 1] == ' ' || text[i - 1] == '\t'))
      return trim(text.substr(0, i), kBlanksAndCr);
  return text;
}

}  // namespace

// take_until() shortens `line`, so `free_text` gets the part after the '='.
KeyValueLine::KeyValueLine(std::string_view line)
    : text(before_comment(trim(line, kBlanksAndCr))),
      key(trim(take_until(line, '='), kBlanksAndCr)),
      free_text(trim(line, kBlanksAndCr)) {}

std::string_view KeyValueLine::value() const {
  std::string_view rest = text;
  take_until(rest, '=');
  return trim(rest, kBlanksAndCr);
}

std::string_view KeyValueLine::rule() const {
  const RuleText parts = split_rule(value());
  if (parts.scope != "topic" || !parts.name.empty()) return value();
  return before_comment(free_text, free_text.find('#') + 1);
}

}  // namespace tandemq
