// A delivery: a message that one session has to receive. DeliveryEntry is the form in which a queue
// keeps it unless it is packed (storage/state/packed_queue.hpp). Delivery is the view that readers
// get of either form. Plain values.
#pragma once

#include "storage/journal/mutation.hpp"
#include "storage/state/handshake.hpp"
#include "storage/state/stored_message.hpp"

#include <cstdint>
#include <memory>

namespace tandemq {

// Returns the bytes that a delivery's Subscription Identifiers add to its size. `ids` may be null.
inline std::size_t size_of_identifiers(const SubscriptionIds* ids) {
  return ids != nullptr ? ids->size() * sizeof(SubscriptionIds::value_type) : 0;
}

struct DeliveryFields {
  std::uint64_t share = 0;     // The key of the shared subscription, or 0.
  std::uint64_t sequence = 0;  // Identifies the delivery within its queue; ascending.
  std::uint16_t packet_id = 0;
  mqtt::QoS qos{};
  DeliveryPhase phase = DeliveryPhase::queued;
  bool retain = false;
  bool has_row = false;  // The delivery is in a table row, or in one that is being written.
};

// The results of message() and `subscription_ids` are valid until the queue changes or bodies are
// evicted. Everything else is a copy.
struct Delivery : DeliveryFields {
  const SubscriptionIds* subscription_ids = nullptr;  // Null if none, the usual case.
  MessageSummary summary;                             // Empty once released.

  // Returns the message, or null if the delivery is released or the body has been evicted.
  [[nodiscard]] const MessageRef& message() const {
    return summary.body != nullptr ? *summary.body : kNoBody;
  }
  [[nodiscard]] bool on_disk() const {
    return summary.id != MessageId::none && summary.body == nullptr;
  }
  // Returns the id, or `none` if the message is not in the log.
  [[nodiscard]] MessageId message_id() const { return summary.id; }
  // Returns the size in bytes of the message and of this delivery's Subscription Identifiers.
  [[nodiscard]] std::size_t size() const {
    return summary.size + size_of_identifiers(subscription_ids);
  }
  [[nodiscard]] Instant expires_at() const { return summary.expires_at; }
  [[nodiscard]] bool expired_at(Instant now) const { return expires_at() <= now; }

 private:
  static inline const MessageRef kNoBody;
};

struct DeliveryEntry : DeliveryFields {
  MessageRef volatile_message;      // The message, if the delivery is not logged.
  StoredMessage* stored = nullptr;  // Otherwise the stored message. Both are null once released.
  std::unique_ptr<const SubscriptionIds> subscription_ids;  // Null if none, the usual case.

  [[nodiscard]] Delivery view() const {
    Delivery delivery{*this, subscription_ids.get(), {}};
    if (stored != nullptr) {
      delivery.summary = stored->summary();
    } else if (volatile_message) {
      delivery.summary = {&volatile_message, MessageId::none, volatile_message->expires_at,
                          volatile_message->size()};
    }
    return delivery;
  }
};

// The fields in which the deliveries of a run may differ (storage/state/rows.hpp).
struct RunDelivery {
  MessageId message;  // MessageId::none once released.
  mqtt::QoS qos;
};

}  // namespace tandemq
