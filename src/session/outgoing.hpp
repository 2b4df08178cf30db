// Outgoing: a session's pending deliveries, oldest first. The in-flight window is at the front
// (sent or released, in the order they were first sent). The queue follows it. Both share one ring,
// which preserves the order of a topic's messages. A long queue continues in a PackedQueue; readers
// see no difference.
// Part of State: changed by State alone.
#pragma once

#include "base/ring.hpp"
#include "session/delivery.hpp"
#include "session/packed_queue.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace tandemq {

class Outgoing {
 public:
  [[nodiscard]] std::size_t size() const { return deliveries_.size() + packed_count(); }
  [[nodiscard]] std::size_t inflight_count() const { return inflight_; }
  [[nodiscard]] std::size_t queued_count() const { return size() - inflight_; }
  // The number of packed deliveries. They are the last ones.
  [[nodiscard]] std::size_t packed_count() const { return backlog_ ? backlog_->packed.size() : 0; }
  [[nodiscard]] std::uint64_t queued_bytes() const { return queued_bytes_; }
  [[nodiscard]] Delivery operator[](std::size_t i) const {
    if (i < deliveries_.size()) return deliveries_[i].view();
    return backlog_->packed[i - deliveries_.size()];
  }
  [[nodiscard]] std::optional<std::size_t> find_inflight(std::uint16_t packet_id) const;
  [[nodiscard]] std::optional<std::size_t> find(std::uint64_t sequence) const;
  // The index of the first delivery with this sequence or a later one; size() if there is none.
  [[nodiscard]] std::size_t first_from(std::uint64_t sequence) const;
  // The next packet id that no delivery in flight has [MQTT-2.2.1-3]; 0 if all are in use.
  [[nodiscard]] std::uint16_t free_packet_id() const;
  // Derived only from the deliveries, so a State restored from the tables behaves like any other.
  [[nodiscard]] std::uint64_t next_sequence() const {
    if (packed_count() > 0) return backlog_->packed.last_sequence() + 1;
    return deliveries_.size() == 0 ? 0 : deliveries_[deliveries_.size() - 1].sequence + 1;
  }
  // Returns the messages of the deliveries that have the retain flag.
  [[nodiscard]] std::vector<MessageId> retained_messages() const;
  // False: nothing that is queued has expired. Known at once.
  [[nodiscard]] bool may_hold_expired(Instant now) const {
    return backlog_ && backlog_->expiry.earliest <= now;
  }
  // The sequences of the expired deliveries among the next `count` in the queue. The caller must
  // remove them at once. Each call resumes after the last one, so a long queue is scanned in pages.
  std::vector<std::uint64_t> find_expired(Instant now, std::size_t count);

  // All three append a delivery, and return the bytes by which the queue grows. The first two
  // require that no delivery is packed.
  // With a packet id it is in flight at once; none may be queued.
  std::size_t add(DeliveryEntry&& delivery);
  std::size_t restore(DeliveryEntry&& delivery);  // As it was, in any phase.
  // The delivery waits. See PackedQueue::push_back().
  std::size_t add_packed(DeliveryEntry&& delivery, MessageId message, MessageTable& messages);
  DeliveryEntry send(std::uint16_t packet_id);  // The oldest queued one; of QoS 0 it is removed.
  DeliveryEntry release(std::size_t i);         // Gives its message back; the delivery stays.
  DeliveryEntry remove(std::size_t i);
  void set_has_row(std::size_t i);
  void clear_has_row();

 private:
  struct ExpiryWalk {
    Instant earliest = Instant::never();  // Nothing that is queued expires before.
    Instant passed = Instant::never();    // The same of what the walk has passed.
    std::uint64_t next = 0;               // The sequence from which it goes on.
  };
  // The parts that most sessions never need.
  struct Backlog {
    ExpiryWalk expiry;
    PackedQueue packed;
  };

  [[nodiscard]] bool is_known_free(std::uint16_t id) const;  // False: it may be in flight.
  void note_packet_id(std::uint16_t id);       // Of the delivery that comes into the window.
  void note_queued(const Delivery& delivery);  // It has come into the queue.

  Ring<DeliveryEntry> deliveries_;    // By sequence.
  std::unique_ptr<Backlog> backlog_;  // Null: no queued delivery expires or is packed.
  std::uint64_t queued_bytes_ = 0;
  std::uint32_t inflight_ = 0;
  std::uint16_t last_packet_id_ = 0;
  std::uint16_t next_used_id_ = 0;  // Between the last id and this one all are free.
};

}  // namespace tandemq
