// Splits settings of the form "WORD topic FILTER" or "WORD user NAME". Each setting validates the
// parts itself. Pure functions; any thread.
#pragma once

#include <string_view>

namespace tandemq {

struct RuleText {
  std::string_view word;
  std::string_view scope;
  std::string_view name;  // The rest of the text, which may contain spaces.
};
RuleText split_rule(std::string_view text);

// Returns whether the text is a valid topic filter and not a shared subscription.
bool is_rule_filter(std::string_view filter);

}  // namespace tandemq
