#include "broker/telemetry/drops.hpp"

#include <iterator>
#include <numeric>
#include <utility>

namespace tandemq {

std::string_view name(DropReason reason) {
  // In the order of DropReason.
  constexpr std::string_view kNames[] = {
      "queue_full", "expired",       "packet_too_large", "outbox_full", "not_authorized",
      "refused",    "session_ended", "purged",           "disk_full",   "reserved_topic",
      "too_large",  "bridge_loop",   "not_bridged",      "out_of_order"};
  static_assert(std::size(kNames) == static_cast<std::size_t>(DropReason::count));
  return reason < DropReason::count ? kNames[static_cast<std::size_t>(reason)] : "unknown";
}

void Drops::add(Drop drop) {
  counts_[static_cast<std::size_t>(drop.reason)] += drop.count;
  drop.sequence = next_sequence_++;
  latest_.push_back(std::move(drop));
  if (latest_.size() > kKeptMax) latest_.pop_front();
}

std::uint64_t Drops::total() const {
  return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
}

}  // namespace tandemq
