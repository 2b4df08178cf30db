#include "config/rule_text.hpp"

#include "base/text.hpp"
#include "topic/name.hpp"

namespace tandemq {

RuleText split_rule(std::string_view text) {
  const std::string_view word = take_word(text);
  const std::string_view scope = take_word(text);
  return {word, scope, text};
}

bool is_rule_filter(std::string_view filter) {
  return !is_shared(filter) && is_valid_filter(filter);
}

}  // namespace tandemq
