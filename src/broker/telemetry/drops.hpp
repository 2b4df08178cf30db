// Drops counts undelivered messages by reason, and hands them to ProblemWatch, whose checks are too
// costly for each drop. The timeline has their history. Owned by BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

enum class DropReason : std::uint8_t {
  queue_full,        // The queue reached limits.max_queued_messages or max_queued_bytes.
  expired,           // Its Message Expiry Interval ran out.
  packet_too_large,  // It exceeds the receiver's Maximum Packet Size [MQTT-3.1.2-25].
  outbox_full,       // It has QoS 0, and the receiver reads too slowly.
  not_authorized,    // The client may not publish or receive it.
  refused,           // The PUBLISH was invalid: topic, QoS, payload format, quota.
  session_ended,     // It waited for a session that expired or was discarded.
  purged,            // An operator emptied the queue.
  disk_full,         // There was no room left to store it, see store.low_bytes.
  reserved_topic,    // A client published it to $SYS, $share, $bridge or $sink.
  too_large,         // The message exceeds limits.max_packet_size or limits.max_payload_size.
  bridge_loop,       // A bridge without MQTT 5 brought it just after an equal one had left.
  not_bridged,       // No topic rule of a bridge matches it, or too many refused ones are kept.
  out_of_order,      // It has QoS 0, and a later one from its site came by another path.
  count,
};

std::string_view name(DropReason reason);
// Returns the reason with this name, or DropReason::count.
DropReason drop_reason_of(std::string_view text);
// Returns the reason in the operator's words, such as "an operator emptied the queue".
std::string_view describe_drop(DropReason reason);

struct Drop {
  DropReason reason{};
  std::uint32_t count = 1;  // The number of messages that this record stands for.
  std::string client_id;    // The client that missed it, or the publisher if there was no receiver.
  std::string topic;
  // The next two fields keep facts that the excerpts may no longer show.
  SessionId session = SessionId::none;  // The client's session at that time, or none.
  bool invalid_topic = false;
};

class Drops {
 public:
  static constexpr std::size_t kUncheckedMax = 1'000;

  // Counts dropped messages. `session` is that of the client, or none.
  void add(DropReason reason, std::uint32_t messages, std::string_view client_id,
           std::string_view topic, SessionId session);

  [[nodiscard]] std::uint64_t count(DropReason reason) const {
    return counts_[static_cast<std::size_t>(reason)];
  }
  [[nodiscard]] std::uint64_t total() const;
  // Returns the first kUncheckedMax drops since the last call, with excerpts of their names.
  std::vector<Drop> take_unchecked() { return std::exchange(unchecked_, {}); }

 private:
  std::array<std::uint64_t, static_cast<std::size_t>(DropReason::count)> counts_{};
  std::vector<Drop> unchecked_;
};

}  // namespace tandemq
