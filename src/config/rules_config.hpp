// The rules of the settings `ack` and `queue_full`, see ack_rule.hpp and queue_full_rule.hpp.
#pragma once

#include "base/commit_level.hpp"
#include "config/limits_config.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

// What the acknowledgements of a user, or of messages to some topics, wait for.
struct AckRule {
  enum class About : std::uint8_t { topic, user };
  CommitLevel level{};
  About about{};
  std::string name;  // A topic filter, or a user.
};

// What becomes of messages to some topics when the queue of a receiver is full.
struct QueueFullRule {
  QueueFull policy{};
  std::string filter;
};

}  // namespace tandemq
