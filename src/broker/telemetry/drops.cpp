#include "broker/telemetry/drops.hpp"

#include "base/excerpt.hpp"
#include "topic/name.hpp"

#include <iterator>
#include <numeric>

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

DropReason drop_reason_of(std::string_view text) {
  for (std::size_t i = 0; i < static_cast<std::size_t>(DropReason::count); ++i)
    if (name(static_cast<DropReason>(i)) == text) return static_cast<DropReason>(i);
  return DropReason::count;
}

std::string_view describe_drop(DropReason reason) {
  switch (reason) {
    case DropReason::queue_full:
      return "its queue was full (limits.max_queued_messages, limits.max_queued_bytes)";
    case DropReason::expired:
      return "their Message Expiry Interval or mqtt.message_expiry ran out before delivery";
    case DropReason::packet_too_large:
      return "larger than the Maximum Packet Size that the client asked for";
    case DropReason::outbox_full:
      return "QoS 0, and the client reads too slowly (limits.outbox_bytes)";
    case DropReason::not_authorized:
      return "the ACL denies the topic to the client";
    case DropReason::refused:
      return "the client published them and they were not valid";
    case DropReason::session_ended:
      return "they waited for a session that ended";
    case DropReason::purged:
      return "an operator emptied the queue";
    case DropReason::disk_full:
      return "the disk of the broker was nearly full";
    case DropReason::reserved_topic:
      return "the client published them to a topic of $SYS, $share, $bridge or $sink, which is "
             "for the broker alone";
    case DropReason::too_large:
      return "the client published them and they were larger than limits.max_packet_size or "
             "limits.max_payload_size";
    case DropReason::bridge_loop:
      return "a bridge brought them, and they seemed to go round a ring of bridges";
    case DropReason::not_bridged:
      return "no topic rule of the bridge matched them, or too many refused ones were already kept";
    case DropReason::out_of_order:
      return "QoS 0 of another site, and later messages had come by another path";
    case DropReason::count:
      break;
  }
  return "";
}

void Drops::add(DropReason reason, std::uint32_t messages, std::string_view client_id,
                std::string_view topic, SessionId session) {
  counts_[static_cast<std::size_t>(reason)] += messages;
  if (unchecked_.size() < kUncheckedMax)
    unchecked_.push_back({reason, messages, excerpt(client_id), excerpt(topic), session,
                          reason == DropReason::refused && !is_valid_name(topic)});
}

std::uint64_t Drops::total() const {
  return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
}

}  // namespace tandemq
