// Lists the topics directly below a branch for `tandemqctl topics list` and the console, so that a
// person can browse a million topics level by level. Core thread.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct TopicBranch {
  std::string topic;           // The full path, such as "plant/line1".
  bool retained = false;       // Whether exactly this topic has a retained message.
  bool has_more = false;       // Whether there are topics below it.
  std::uint64_t messages = 0;  // The messages received on it and below it since counting began.
  std::uint64_t bytes = 0;     // The payload bytes of those messages.
  Instant last;                // The time of the last message, or zero.
};

// Returns up to `limit` children of `branch`, ordered by name. An empty `branch` means the first
// level. Branches with retained messages are found without scanning the topics below them.
std::vector<TopicBranch> list_branches(const BrokerContext& context, std::string_view branch,
                                       std::size_t limit);

}  // namespace tandemq
