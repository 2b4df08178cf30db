// queue_full_rule: what becomes of messages for a full queue, as an operator writes it: for all
// topics (limits.queue_full) and for some of them (queue_full). Pure text and settings.
#pragma once

#include "base/result.hpp"
#include "config/rules_config.hpp"

#include <array>
#include <string>
#include <string_view>

namespace tandemq {

// In the order of QueueFull.
inline constexpr std::array<std::string_view, 4> kQueueFullNames = {"reject", "drop_oldest",
                                                                    "drop_newest", "block"};
constexpr std::string_view name(QueueFull policy) {
  return kQueueFullNames[static_cast<std::size_t>(policy)];
}

// "POLICY topic FILTER"; the error says what is wrong with it.
Result<QueueFullRule> parse_queue_full_rule(std::string_view text);
std::string text_of(const QueueFullRule& rule);

}  // namespace tandemq
