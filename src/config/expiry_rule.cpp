#include "config/expiry_rule.hpp"

#include "base/fmt.hpp"
#include "base/units.hpp"
#include "config/rule_text.hpp"

namespace tandemq {

Result<ExpiryRule> parse_expiry_rule(std::string_view text) {
  const RuleText parts = split_rule(text);
  const std::uint64_t age_s = parse_duration_in(1s, parts.word).value_or(0);
  if ((age_s == 0 || age_s > INT32_MAX) && parts.word != "never")
    return failure("'{}': expected seconds from 1 to {}, a duration such as 1h, or 'never', first",
                   text, INT32_MAX);
  if (parts.scope != "topic" || !is_rule_filter(parts.name))
    return failure("'{}': expected 'topic' and a topic filter after '{}'", text, parts.word);
  return ExpiryRule{age_s > 0 ? Seconds(age_s) : Seconds::max(), std::string(parts.name)};
}

std::string text_of(const ExpiryRule& rule) {
  if (rule.age_max == Seconds::max()) return "never topic " + rule.filter;
  return fmt::format("{} topic {}", rule.age_max.count(), rule.filter);
}

}  // namespace tandemq
