// Outgoing: a session's pending deliveries, oldest first. The in-flight window is at the front
// (sent or released, in the order in which they were first sent), and the queue follows it. Both
// share one ring, which preserves the order of a topic's messages. A long queue continues in a
// PackedQueue, which readers do not notice. Owned by a Session; only State changes it.
#pragma once

#include "base/ring.hpp"
#include "storage/state/delivery.hpp"
#include "storage/state/packed_queue.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace tandemq {

class Outgoing {
 public:
  [[nodiscard]] std::size_t size() const { return deliveries_.size() + packed_count(); }
  [[nodiscard]] std::size_t inflight_count() const { return inflight_; }
  [[nodiscard]] std::size_t queued_count() const { return size() - inflight_; }
  // Returns the number of packed deliveries, which are always the last ones.
  [[nodiscard]] std::size_t packed_count() const { return backlog_ ? backlog_->packed.size() : 0; }
  [[nodiscard]] std::uint64_t queued_bytes() const { return queued_bytes_; }
  [[nodiscard]] Delivery operator[](std::size_t i) const {
    if (i < deliveries_.size()) return deliveries_[i].view();
    return backlog_->packed[i - deliveries_.size()];
  }
  // Return the index of the delivery with this packet id or sequence, if there is one.
  [[nodiscard]] std::optional<std::size_t> find_inflight(std::uint16_t packet_id) const {
    const std::size_t i = inflight_index(packet_id);
    return i < inflight_ ? std::optional(i) : std::nullopt;
  }
  [[nodiscard]] std::optional<std::size_t> find(std::uint64_t sequence) const;
  // Returns the index of the first delivery with this sequence or a later one, or size().
  [[nodiscard]] std::size_t first_from(std::uint64_t sequence) const;
  // Returns the next packet id that is not in flight [MQTT-2.2.1-3], or 0 if all are in use.
  [[nodiscard]] std::uint16_t free_packet_id() const;
  // Returns the sequence for a new delivery. It depends only on the current deliveries, so a State
  // that was loaded from the tables gives the same result.
  [[nodiscard]] std::uint64_t next_sequence() const {
    if (packed_count() > 0) return backlog_->packed.last_sequence() + 1;
    return deliveries_.size() == 0 ? 0 : deliveries_[deliveries_.size() - 1].sequence + 1;
  }
  // Returns the message ids of the deliveries that have the retain flag.
  [[nodiscard]] std::vector<MessageId> retained_messages() const;
  // Returns whether a queued delivery may have expired; false is certain. Takes constant time.
  [[nodiscard]] bool may_hold_expired(Instant now) const {
    return backlog_ && backlog_->expiry.earliest <= now;
  }
  // Returns the sequences of the expired deliveries among the next `count` queued ones. The caller
  // must remove them at once. Each call resumes after the last, so a long queue is scanned in
  // pages.
  std::vector<std::uint64_t> find_expired(Instant now, std::size_t count);

  // Appends a new delivery: to the queue, or directly in flight if it has a packet id, which
  // requires an empty queue. Returns the bytes by which the queue grows. No delivery may be packed.
  std::size_t add(DeliveryEntry&& delivery);
  // Appends a delivery in the phase that it has. Returns the bytes by which the queue grows, which
  // is 0 for one in flight. No delivery may be packed.
  std::size_t restore(DeliveryEntry&& delivery);
  // Appends a queued delivery in packed form, and counts its reference in `messages`. Returns the
  // bytes by which the queue grows.
  std::size_t add_packed(DeliveryEntry&& delivery, MessageId message, MessageTable& messages);
  // If the last delivery is packed, continues its run with some of `rest`, and returns their
  // number. See PackedQueue::append_run().
  std::size_t restore_run(std::span<const RunDelivery> rest);
  // Puts the oldest queued delivery in flight with this packet id, and returns an empty entry. A
  // QoS 0 delivery, whose `packet_id` is 0, is removed and returned instead.
  DeliveryEntry send(std::uint16_t packet_id);
  // Marks delivery `i` as released (PUBREC has arrived). Moves its reference to the message into
  // the returned entry, because the delivery no longer needs it.
  DeliveryEntry release(std::size_t i);
  DeliveryEntry remove(std::size_t i);
  // Marks delivery `i` as written, and returns it. Its summary may have only the id.
  Delivery set_has_row(std::size_t i);
  void clear_has_row();

 private:
  struct ExpiryWalk {
    Instant earliest = Instant::never();  // No queued delivery expires before this time.
    Instant passed = Instant::never();    // The earliest expiry that this scan has passed.
    std::uint64_t next = 0;               // The sequence at which the scan resumes.
  };
  // The parts that most sessions never need.
  struct Backlog {
    ExpiryWalk expiry;
    PackedQueue packed;
  };

  // Returns inflight_ if the id is free. g++ would return an optional through memory.
  [[nodiscard]] std::size_t inflight_index(std::uint16_t packet_id) const;
  // Returns true if the id is certainly free, and false if it may be in flight.
  [[nodiscard]] bool is_known_free(std::uint16_t id) const;
  void note_packet_id(std::uint16_t id);  // Records the id of a delivery that goes in flight.
  // Accounts for a delivery that joins the queue.
  void note_queued(std::size_t size, Instant expires_at);

  Ring<DeliveryEntry> deliveries_;    // Sorted by sequence.
  std::unique_ptr<Backlog> backlog_;  // Allocated when a delivery can expire or is packed.
  std::uint64_t queued_bytes_ = 0;
  std::uint32_t inflight_ = 0;
  std::uint16_t last_packet_id_ = 0;
  std::uint16_t next_used_id_ = 0;  // All ids between last_packet_id_ and this one are free.
};

}  // namespace tandemq
