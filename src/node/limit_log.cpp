#include "node/limit_log.hpp"

#include <fmt/core.h>

namespace tandemq {
namespace {

constexpr Milliseconds kLimitLineInterval = 10s;

std::string_view effect_of(Limit limit) {
  switch (limit) {
    case Limit::max_connections:
    case Limit::connections_per_address:
    case Limit::connections_per_user:
    case Limit::connect_rate_per_address:
    case Limit::memory_connections:
    case Limit::max_sessions:
    case Limit::sessions_per_user:
    case Limit::max_will_bytes:
      return "connections were refused";
    case Limit::message_rate:
    case Limit::byte_rate:
    case Limit::memory_publishers:
      return "publishers were not read from";
    case Limit::max_packet_size:
      return "clients were disconnected, or with MQTT 3 lost the message";
    case Limit::receive_maximum:
      return "clients were disconnected";
    case Limit::max_topic_levels:
    case Limit::max_subscriptions:
    case Limit::max_retained_messages:
    case Limit::max_retained_bytes:
    case Limit::count:
      break;
  }
  return "requests were refused";
}

}  // namespace

void LimitLog::poll(const LimitHits& hits, Instant now) {
  for (std::size_t i = 0; i < kLimits; ++i) {
    const auto limit = static_cast<Limit>(i);
    const std::uint64_t count = hits.count(limit);
    if (count == logged_[i]) continue;
    if (logged_[i] > 0 && now - logged_at_[i] < kLimitLineInterval) continue;
    std::string text = fmt::format("{} was reached, {}: {} times{}", key(limit), effect_of(limit),
                                   count - logged_[i], logged_[i] > 0 ? " more" : "");
    if (!hits.last(limit).empty()) text += fmt::format(", last '{}'", hits.last(limit));
    warn_(text);
    logged_[i] = count;
    logged_at_[i] = now;
  }
}

}  // namespace tandemq
