#include "node/limit_log.hpp"

#include "base/fmt.hpp"

namespace tandemq {
namespace {

constexpr Milliseconds kLimitLineInterval = 10s;

std::string_view describe(LimitEffect effect) {
  switch (effect) {
    case LimitEffect::refuses_connection:
      return "connections were refused";
    case LimitEffect::disconnects:
      return "clients were disconnected";
    case LimitEffect::discards_packet:
      return "clients were disconnected, or with MQTT 3 lost the message";
    case LimitEffect::pauses_publisher:
      return "publishers were not read from";
    case LimitEffect::refuses_request:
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
    std::string text =
        fmt::format("{} was reached, {}: {} times{}", key(limit), describe(effect_of(limit)),
                    count - logged_[i], logged_[i] > 0 ? " more" : "");
    if (!hits.last(limit).empty()) text += fmt::format(", last '{}'", hits.last(limit));
    warn_(text);
    logged_[i] = count;
    logged_at_[i] = now;
  }
}

}  // namespace tandemq
