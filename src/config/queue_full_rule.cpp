#include "config/queue_full_rule.hpp"

#include "base/fmt.hpp"
#include "config/rule_text.hpp"

#include <algorithm>

namespace tandemq {

Result<QueueFullRule> parse_queue_full_rule(std::string_view text) {
  const auto refused = [text](const std::string& reason) {
    return failure("'{}': {}", text, reason);
  };
  const RuleText parts = split_rule(text);
  const auto* found = std::find(kQueueFullNames.begin(), kQueueFullNames.end(), parts.word);
  if (found == kQueueFullNames.end())
    return refused("expected reject, drop_oldest, drop_newest or block");
  const auto policy = static_cast<QueueFull>(found - kQueueFullNames.begin());
  if (parts.scope.empty()) return QueueFullRule{policy, {}};
  if (parts.scope != "topic")
    return refused(fmt::format("expected 'topic FILTER' after '{}', or nothing", parts.word));
  if (!is_rule_filter(parts.name))
    return refused(fmt::format("'{}' is not a topic filter", parts.name));
  return QueueFullRule{policy, std::string(parts.name)};
}

std::string text_of(const QueueFullRule& rule) {
  return fmt::format("{} topic {}", name(rule.policy), rule.filter);
}

}  // namespace tandemq
