// Parses and prints the policies for full queues, which are the values of `queue_full`.
// Pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "config/rules_config.hpp"

#include <array>
#include <string>
#include <string_view>

namespace tandemq {

// The names of the policies, in the order of QueueFull.
inline constexpr std::array<std::string_view, 4> kQueueFullNames = {"reject", "drop_oldest",
                                                                    "drop_newest", "block"};
constexpr std::string_view name(QueueFull policy) {
  return kQueueFullNames[static_cast<std::size_t>(policy)];
}

// Parses "POLICY" or "POLICY topic FILTER". The error quotes the text and says which part is wrong.
Result<QueueFullRule> parse_queue_full_rule(std::string_view text);
std::string text_of(const QueueFullRule& rule);

}  // namespace tandemq
