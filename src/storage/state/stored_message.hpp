// StoredMessage: a logged message. It exists while a delivery or a retained topic refers to it.
// Once it has a table row, its body may be evicted and read back later. Its size and expiry stay in
// memory, because the broker's decisions need them. MessageTable packs a message whose body was
// evicted, unless a DeliveryEntry points to it.
// Owned by State, which alone changes it. It never moves, because deliveries point to it.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "storage/journal/message.hpp"

#include <cstdint>

#include <boost/intrusive/list.hpp>

namespace tandemq {

inline constexpr std::uint64_t kMessageDigest = 5;  // The kind of a message in State::digest().
std::uint64_t message_digest(const Message& message);

// The facts about a message that are always in memory.
struct MessageSummary {
  const MessageRef* body = nullptr;  // Null if the body has been evicted.
  MessageId id = MessageId::none;
  Instant expires_at = Instant::never();
  std::size_t size = 0;  // Message::size()
};

struct StoredMessage
    : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
  MessageRef body;  // Null if the body has been evicted.
  MessageId id = MessageId::none;
  Instant expires_at = Instant::never();
  std::uint64_t digest = 0;  // The digest of the body; set when that is evicted.
  std::uint32_t size = 0;    // Message::size()
  std::uint32_t references = 0;
  std::uint32_t packed_references = 0;  // The part of `references` from packed deliveries.
  mutable std::uint32_t counted = 0;    // Scratch space for State::check().
  bool has_row = false;                 // It is in a table row, or in one being written.
  bool retained = false;                // It is retained, so its body is never evicted.

  [[nodiscard]] MessageSummary summary() const {
    return {body ? &body : nullptr, id, expires_at, size};
  }
};

// A list of messages, usually sorted by id.
using StoredList =
    boost::intrusive::list<StoredMessage, boost::intrusive::constant_time_size<false>>;

}  // namespace tandemq
