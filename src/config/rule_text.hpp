// rule_text: settings that are written as a rule, "WORD topic FILTER" or "WORD user NAME", taken
// apart. What the word and the name may be, the setting says itself. Pure text.
#pragma once

#include <string_view>

namespace tandemq {

struct RuleText {
  std::string_view word;
  std::string_view scope;
  std::string_view name;  // May hold blanks.
};
RuleText split_rule(std::string_view text);

// A filter that can match the topic of a message; one of a shared subscription cannot.
bool is_rule_filter(std::string_view filter);

}  // namespace tandemq
