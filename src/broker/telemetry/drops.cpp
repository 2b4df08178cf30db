#include "broker/telemetry/drops.hpp"

#include "base/excerpt.hpp"
#include "mqtt/topic/name.hpp"

#include <iterator>
#include <numeric>

namespace tandemq {
namespace {

struct DropWords {
  std::string_view name;
  std::string_view cause;
};

// In the order of DropReason.
constexpr DropWords kDropWords[] = {
    {"queue_full", "its queue was full (limits.max_queued_messages, limits.max_queued_bytes)"},
    {"expired", "their Message Expiry Interval or mqtt.message_expiry ran out before delivery"},
    {"packet_too_large", "larger than the Maximum Packet Size that the client asked for"},
    {"outbox_full", "QoS 0, and the client reads too slowly (limits.outbox_bytes)"},
    {"not_authorized", "the ACL denies the topic to the client"},
    {"refused", "the client published them and they were not valid"},
    {"session_ended", "they waited for a session that ended"},
    {"purged", "an operator emptied the queue"},
    {"disk_full", "the disk of the broker was nearly full"},
    {"reserved_topic",
     "the client published them to a topic of $SYS, $share, $bridge or $sink, which is "
     "for the broker alone"},
    {"too_large",
     "the client published them and they were larger than limits.max_packet_size or "
     "limits.max_payload_size"},
    {"bridge_loop", "a bridge brought them, and they seemed to go round a ring of bridges"},
    {"not_bridged",
     "no topic rule of the bridge matched them, or too many refused ones were already kept"},
    {"out_of_order", "QoS 0 of another site, and later messages had come by another path"},
};
static_assert(std::size(kDropWords) == static_cast<std::size_t>(DropReason::count));

}  // namespace

std::string_view name(DropReason reason) {
  return reason < DropReason::count ? kDropWords[static_cast<std::size_t>(reason)].name : "unknown";
}

DropReason drop_reason_of(std::string_view text) {
  for (std::size_t i = 0; i < static_cast<std::size_t>(DropReason::count); ++i)
    if (name(static_cast<DropReason>(i)) == text) return static_cast<DropReason>(i);
  return DropReason::count;
}

std::string_view describe_drop(DropReason reason) {
  return reason < DropReason::count ? kDropWords[static_cast<std::size_t>(reason)].cause : "";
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
