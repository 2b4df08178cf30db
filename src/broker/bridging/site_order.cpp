#include "broker/bridging/site_order.hpp"

#include "base/checksum.hpp"
#include "mqtt/via.hpp"

#include <algorithm>
#include <tuple>

namespace tandemq {
namespace {

constexpr std::size_t kOrderSlots = 65'536;
constexpr Milliseconds kOrderKept = 10min;  // The clock of that site may have been set back.

}  // namespace

void SiteOrder::record(std::string_view via, std::string_view topic, SessionId path, Instant now) {
  const auto read = mqtt::parse_via(via);
  if (!read) return;
  latest_.resize(kOrderSlots);
  const std::uint64_t key = checksum(topic, checksum(read->origin));
  // A forged time in the future must not suppress what is yet to be published.
  latest_[key % kOrderSlots] = {key, std::min(read->published_ms, now.ms), read->id, now, path};
}

bool SiteOrder::is_late(std::string_view via, std::string_view topic, SessionId path,
                        Instant now) const {
  const auto read = mqtt::parse_via(via);
  if (!read || latest_.empty()) return false;
  const std::uint64_t key = checksum(topic, checksum(read->origin));
  const Latest& latest = latest_[key % kOrderSlots];
  return latest.key == key && latest.path != path && now - latest.taken_at <= kOrderKept &&
         std::tie(read->published_ms, read->id) <= std::tie(latest.published_ms, latest.id);
}

}  // namespace tandemq
