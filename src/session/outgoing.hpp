// Outgoing: a session's pending deliveries, oldest first. The in-flight window is at the front
// (sent or released, in the order they were first sent). The queue follows it. Both share one ring,
// which preserves the order of a topic's messages.
// Part of State: changed by State alone.
#pragma once

#include "base/ring.hpp"
#include "journal/mutation.hpp"
#include "session/handshake.hpp"
#include "session/stored_message.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace tandemq {

struct Delivery {
  MessageRef volatile_message;            // Of a session or message that is not in the log.
  const StoredMessage* stored = nullptr;  // Of the log. Both are null once released.
  std::uint64_t share = 0;                // Key of the shared group; 0: none.
  std::uint64_t sequence = 0;             // Names the delivery within its queue; rises.
  std::unique_ptr<const SubscriptionIds> subscription_ids;  // Null if none, the usual case.
  std::uint16_t packet_id = 0;
  mqtt::QoS qos{};
  DeliveryPhase phase = DeliveryPhase::queued;
  bool retain = false;
  bool tabled = false;  // Its block has a row with it, or the changes under way write one.

  // Null once released, and while the message is in its table only.
  [[nodiscard]] const MessageRef& message() const {
    return stored != nullptr ? stored->body : volatile_message;
  }
  [[nodiscard]] bool on_disk() const { return stored != nullptr && !stored->body; }
  [[nodiscard]] MessageId message_id() const {
    return stored != nullptr ? stored->id : MessageId::none;
  }
  // Of the message and of what belongs to this delivery alone.
  [[nodiscard]] std::size_t size() const {
    const std::size_t ids =
        subscription_ids ? subscription_ids->size() * sizeof(SubscriptionIds::value_type) : 0;
    return ids + (stored != nullptr ? stored->size : volatile_message->size());
  }
  [[nodiscard]] Instant expires_at() const {
    return stored != nullptr ? stored->expires_at : volatile_message->expires_at;
  }
  [[nodiscard]] bool expired_at(Instant now) const { return expires_at() <= now; }
};

class Outgoing {
 public:
  [[nodiscard]] std::size_t size() const { return deliveries_.size(); }
  [[nodiscard]] std::size_t inflight_count() const { return inflight_; }
  [[nodiscard]] std::size_t queued_count() const { return deliveries_.size() - inflight_; }
  [[nodiscard]] std::uint64_t queued_bytes() const { return queued_bytes_; }
  [[nodiscard]] const Delivery& operator[](std::size_t i) const { return deliveries_[i]; }
  [[nodiscard]] std::optional<std::size_t> find_inflight(std::uint16_t packet_id) const;
  [[nodiscard]] std::optional<std::size_t> find(std::uint64_t sequence) const;
  // The index of the first delivery with this sequence or a later one; size() if there is none.
  [[nodiscard]] std::size_t first_from(std::uint64_t sequence) const;
  // The next packet id that no delivery in flight has [MQTT-2.2.1-3]; 0 if all are in use.
  [[nodiscard]] std::uint16_t free_packet_id() const;
  // Derived only from the deliveries, so a State restored from the tables behaves like any other.
  [[nodiscard]] std::uint64_t next_sequence() const {
    return deliveries_.size() == 0 ? 0 : deliveries_[deliveries_.size() - 1].sequence + 1;
  }
  // False: nothing that is queued has expired. Known at once.
  [[nodiscard]] bool may_hold_expired(Instant now) const {
    return expiry_walk_ && expiry_walk_->earliest <= now;
  }
  // The sequences of the expired deliveries among the next `count` in the queue. The caller must
  // remove them at once. Each call resumes after the last one, so a long queue is scanned in pages.
  std::vector<std::uint64_t> find_expired(Instant now, std::size_t count);

  void add(Delivery&& delivery);  // With a packet id: in flight at once; none may be queued.
  Delivery send(std::uint16_t packet_id);  // The oldest queued one; of QoS 0 it is removed.
  Delivery release(std::size_t i);         // Gives its message back; the delivery stays.
  Delivery remove(std::size_t i);
  void restore(Delivery&& delivery);  // As it was, in any phase; behind all others.
  void note_row(std::size_t i) { deliveries_[i].tabled = true; }
  void note_no_rows();

 private:
  struct ExpiryWalk {
    Instant earliest = Instant::never();  // Nothing that is queued expires before.
    Instant passed = Instant::never();    // The same of what the walk has passed.
    std::uint64_t next = 0;               // The sequence from which it goes on.
  };

  [[nodiscard]] bool is_known_free(std::uint16_t id) const;  // False: it may be in flight.
  void note_packet_id(std::uint16_t id);  // Of the delivery that comes into the window.
  void note_expiry(Instant at);           // Of the delivery that comes into the queue.

  Ring<Delivery> deliveries_;                // By sequence.
  std::unique_ptr<ExpiryWalk> expiry_walk_;  // Null: nothing that is queued expires.
  std::uint64_t queued_bytes_ = 0;
  std::uint32_t inflight_ = 0;
  std::uint16_t last_packet_id_ = 0;
  std::uint16_t taken_ahead_ = 0;  // Between the last id and this one all are free.
};

}  // namespace tandemq
