#include "broker/telemetry/drops.hpp"

#include <numeric>
#include <utility>

namespace tandemq {

std::string_view name(DropReason reason) {
  switch (reason) {
    case DropReason::queue_full:
      return "queue_full";
    case DropReason::expired:
      return "expired";
    case DropReason::packet_too_large:
      return "packet_too_large";
    case DropReason::outbox_full:
      return "outbox_full";
    case DropReason::not_authorized:
      return "not_authorized";
    case DropReason::refused:
      return "refused";
    case DropReason::session_ended:
      return "session_ended";
    case DropReason::purged:
      return "purged";
    case DropReason::disk_full:
      return "disk_full";
    case DropReason::reserved_topic:
      return "reserved_topic";
    case DropReason::too_large:
      return "too_large";
    case DropReason::bridge_loop:
      return "bridge_loop";
    case DropReason::not_bridged:
      return "not_bridged";
    case DropReason::out_of_order:
      return "out_of_order";
    case DropReason::count:
      break;
  }
  return "unknown";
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
