// Drops: messages that were not delivered, counted by reason. The latest are kept with their time
// and excerpts of client id and topic. Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace tandemq {

enum class DropReason : std::uint8_t {
  queue_full,        // limits.max_queued_messages or max_queued_bytes.
  expired,           // Its Message Expiry Interval ran out.
  packet_too_large,  // Larger than the receiver's Maximum Packet Size [MQTT-3.1.2-25].
  outbox_full,       // QoS 0 to a receiver that reads too slowly.
  not_authorized,    // No right to publish it, or to receive it.
  refused,           // The PUBLISH was invalid: topic, QoS, payload format, quota.
  session_ended,     // It waited for a session that expired or was discarded.
  purged,            // An operator emptied the queue.
  disk_full,         // There was no room left to store it, see store.low_bytes.
  reserved_topic,    // A client published it to $SYS, $share or $bridge.
  too_large,         // A client of MQTT 3 published more than limits.max_packet_size.
  bridge_loop,       // A bridge without MQTT 5 brought it, and an equal one had just left.
  not_bridged,       // A bridge has no line for it, or keeps too many refused ones.
  out_of_order,      // QoS 0 of another site: a later one has come by another path.
  count,
};

std::string_view name(DropReason reason);

struct Drop {
  std::uint64_t sequence = 0;  // Rises by one a record; a gap says that records were overwritten.
  Instant at;
  DropReason reason{};
  std::uint32_t count = 1;  // Messages that this record stands for.
  std::string client_id;  // The client that did not get it; the publisher if there was no receiver.
  std::string topic;
  // Facts that the excerpts may no longer show.
  SessionId session = SessionId::none;  // The client's session at that time, or none.
  bool invalid_topic = false;
};

class Drops {
 public:
  static constexpr std::size_t kKeptMax = 1'000;

  void add(Drop drop);  // Gives it its sequence.

  [[nodiscard]] std::uint64_t count(DropReason reason) const {
    return counts_[static_cast<std::size_t>(reason)];
  }
  [[nodiscard]] std::uint64_t total() const;
  [[nodiscard]] const std::deque<Drop>& latest() const { return latest_; }  // Oldest first.

 private:
  std::uint64_t next_sequence_ = 1;
  std::array<std::uint64_t, static_cast<std::size_t>(DropReason::count)> counts_{};
  std::deque<Drop> latest_;
};

}  // namespace tandemq
