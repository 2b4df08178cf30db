#include "broker/telemetry/limit_hits.hpp"

#include "base/excerpt.hpp"

#include <iterator>

namespace tandemq {
namespace {

struct LimitRow {
  std::string_view name;
  std::string_view key;
  LimitEffect effect;
};

// In the order of Limit.
constexpr LimitRow kLimitRows[] = {
    {"max_connections", "limits.max_connections", LimitEffect::refuses_connection},
    {"connections_per_address", "limits.connections_per_address", LimitEffect::refuses_connection},
    {"connections_per_user", "limits.connections_per_user", LimitEffect::refuses_connection},
    {"connect_rate_per_address", "limits.connect_rate_per_address",
     LimitEffect::refuses_connection},
    {"message_rate", "limits.message_rate", LimitEffect::pauses_publisher},
    {"byte_rate", "limits.byte_rate", LimitEffect::pauses_publisher},
    {"max_packet_size", "limits.max_packet_size", LimitEffect::refuses_request},
    {"receive_maximum", "limits.receive_maximum", LimitEffect::refuses_request},
    {"max_topic_levels", "limits.max_topic_levels", LimitEffect::refuses_request},
    {"max_subscriptions", "limits.max_subscriptions", LimitEffect::refuses_request},
    {"max_retained_messages", "limits.max_retained_messages", LimitEffect::refuses_request},
    {"max_retained_bytes", "limits.max_retained_bytes", LimitEffect::refuses_request},
    {"max_sessions", "limits.max_sessions", LimitEffect::refuses_connection},
    {"sessions_per_user", "limits.sessions_per_user", LimitEffect::refuses_connection},
    {"max_will_bytes", "limits.max_will_bytes", LimitEffect::refuses_connection},
    {"max_payload_size", "limits.max_payload_size", LimitEffect::refuses_request},
    {"memory_publishers", "memory.max_bytes", LimitEffect::pauses_publisher},
    {"memory_connections", "memory.max_bytes", LimitEffect::refuses_connection},
};
static_assert(std::size(kLimitRows) == kLimits);

}  // namespace

std::string_view name(Limit limit) {
  return kLimitRows[static_cast<std::size_t>(limit)].name;
}

std::string_view key(Limit limit) {
  return kLimitRows[static_cast<std::size_t>(limit)].key;
}

LimitEffect effect_of(Limit limit) {
  return kLimitRows[static_cast<std::size_t>(limit)].effect;
}

void LimitHits::add(Limit limit, std::string_view subject) {
  ++counts_[static_cast<std::size_t>(limit)];
  if (effect_of(limit) == LimitEffect::refuses_connection) return;
  const std::string kept = excerpt(subject);
  for (Hit& hit : recent_)
    if (hit.limit == limit && hit.subject == kept) {
      ++hit.count;
      return;
    }
  if (recent_.size() < kRecentMax) recent_.push_back({limit, kept, 1});
}

}  // namespace tandemq
