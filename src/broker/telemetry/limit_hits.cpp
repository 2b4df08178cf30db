#include "broker/telemetry/limit_hits.hpp"

#include "base/excerpt.hpp"

#include <iterator>

namespace tandemq {
namespace {

struct LimitRow {
  std::string_view name;
  std::string_view key;
};

// In the order of Limit.
constexpr LimitRow kLimitRows[] = {
    {"max_connections", "limits.max_connections"},
    {"connections_per_address", "limits.connections_per_address"},
    {"connections_per_user", "limits.connections_per_user"},
    {"connect_rate_per_address", "limits.connect_rate_per_address"},
    {"message_rate", "limits.message_rate"},
    {"byte_rate", "limits.byte_rate"},
    {"max_packet_size", "limits.max_packet_size"},
    {"receive_maximum", "limits.receive_maximum"},
    {"max_topic_levels", "limits.max_topic_levels"},
    {"max_subscriptions", "limits.max_subscriptions"},
    {"max_retained_messages", "limits.max_retained_messages"},
    {"max_retained_bytes", "limits.max_retained_bytes"},
    {"max_sessions", "limits.max_sessions"},
    {"sessions_per_user", "limits.sessions_per_user"},
    {"max_will_bytes", "limits.max_will_bytes"},
    {"memory_publishers", "memory.max_bytes"},
    {"memory_connections", "memory.max_bytes"},
};
static_assert(std::size(kLimitRows) == kLimits);

}  // namespace

std::string_view name(Limit limit) {
  return kLimitRows[static_cast<std::size_t>(limit)].name;
}

std::string_view key(Limit limit) {
  return kLimitRows[static_cast<std::size_t>(limit)].key;
}

void LimitHits::add(Limit limit, std::string_view subject) {
  ++counts_[static_cast<std::size_t>(limit)];
  const std::string& kept = subjects_[static_cast<std::size_t>(limit)] = excerpt(subject);
  for (Hit& hit : recent_)
    if (hit.limit == limit && hit.subject == kept) {
      ++hit.count;
      return;
    }
  if (recent_.size() < kRecentMax) recent_.push_back({limit, kept, 1});
}

}  // namespace tandemq
