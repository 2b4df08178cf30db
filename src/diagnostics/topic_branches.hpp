// topic_branches: the topics directly below a branch, for `tandemqctl topics list` and the console:
// a person finds the way among a million topics level by level. Pure function; core thread.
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
  std::string topic;           // From the first level on: "plant/line1".
  bool retained = false;       // A retained message has this very topic.
  bool has_more = false;       // There are topics below it.
  std::uint64_t messages = 0;  // From clients, to it and below it, since the counting began;
  std::uint64_t bytes = 0;     // their payload.
  Instant last;                // Of the last one; zero if there was none.
};

// In the order of their names, `limit` at the most. `branch` is empty for the first level. Those
// with a retained message are found without looking at what is below them.
std::vector<TopicBranch> list_branches(const BrokerContext& context, std::string_view branch,
                                       std::size_t limit);

}  // namespace tandemq
