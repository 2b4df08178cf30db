// A delivery: a message that one session has to receive. DeliveryEntry is the form in which a queue
// keeps it unless it is packed (session/packed_queue.hpp). Delivery is the view that readers get of
// either form. Plain values.
#pragma once

#include "journal/mutation.hpp"
#include "session/handshake.hpp"
#include "session/stored_message.hpp"

#include <cstdint>
#include <memory>

namespace tandemq {

struct DeliveryFields {
  std::uint64_t share = 0;     // Key of the shared group; 0: none.
  std::uint64_t sequence = 0;  // Names the delivery within its queue; rises.
  std::uint16_t packet_id = 0;
  mqtt::QoS qos{};
  DeliveryPhase phase = DeliveryPhase::queued;
  bool retain = false;
  bool has_row = false;  // Its block has a row with it, or the changes under way write one.
};

// The results of message() and `subscription_ids` are valid until the queue changes or bodies are
// evicted. Everything else is a copy.
struct Delivery : DeliveryFields {
  const SubscriptionIds* subscription_ids = nullptr;  // Null if none, the usual case.
  MessageSummary summary;                             // Empty once released.

  // Null once released, and while the message is in its table only.
  [[nodiscard]] const MessageRef& message() const {
    return summary.body != nullptr ? *summary.body : kNoBody;
  }
  [[nodiscard]] bool on_disk() const {
    return summary.id != MessageId::none && summary.body == nullptr;
  }
  // None if the message is not in the log.
  [[nodiscard]] MessageId message_id() const { return summary.id; }
  // Of the message and of what belongs to this delivery alone.
  [[nodiscard]] std::size_t size() const {
    const std::size_t ids = subscription_ids != nullptr ? subscription_ids->size() : 0;
    return summary.size + ids * sizeof(SubscriptionIds::value_type);
  }
  [[nodiscard]] Instant expires_at() const { return summary.expires_at; }
  [[nodiscard]] bool expired_at(Instant now) const { return expires_at() <= now; }

 private:
  static inline const MessageRef kNoBody;
};

struct DeliveryEntry : DeliveryFields {
  MessageRef volatile_message;      // Of a session or message that is not in the log.
  StoredMessage* stored = nullptr;  // Of the log. Both are null once released.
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

}  // namespace tandemq
