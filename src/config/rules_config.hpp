// The rules of the settings `ack`, `queue_full` and `auth.trust`, see ack_rule.hpp,
// queue_full_rule.hpp and trust_rule.hpp.
#pragma once

#include "base/commit_level.hpp"
#include "base/ip_address.hpp"
#include "config/limits_config.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

// What the acknowledgements of a user, or of messages to some topics, wait for.
struct AckRule {
  enum class Scope : std::uint8_t { topic, user };
  std::optional<CommitLevel> level;  // Unset: "immediate", the commit window does not apply.
  Scope scope{};
  std::string name;  // A topic filter, or a user.
};

// What becomes of messages to some topics when the queue of a receiver is full.
struct QueueFullRule {
  QueueFull policy{};
  std::string filter;
};

// Clients that are trusted as bridges of other sites, or as sinks.
struct TrustRule {
  enum class Role : std::uint8_t { bridge, sink };
  Role role{};
  std::string name;                    // A user, or the network as it was written. Never empty.
  std::optional<IpNetwork> network{};  // Unset: the rule is about a user.
};

}  // namespace tandemq
