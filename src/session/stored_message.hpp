// StoredMessage: a message in the log. It exists while a delivery or a retained topic refers to it.
// Once its row is in the table, its body may be evicted and read back later. Size and expiry stay
// in memory, because decisions need them. MessageTable packs a message that has no body in memory,
// unless a DeliveryEntry points to it.
// Part of State: changed by State alone. Not copied or moved: deliveries point to it.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "journal/message.hpp"

#include <cstdint>

#include <boost/intrusive/list.hpp>

namespace tandemq {

inline constexpr std::uint64_t kMessageDigest = 5;  // The kind of a message in State::digest().
std::uint64_t message_digest(const Message& message);

// The facts about a message that are always in memory.
struct MessageSummary {
  const MessageRef* body = nullptr;  // Null while it is in the table only.
  MessageId id = MessageId::none;
  Instant expires_at = Instant::never();
  std::size_t size = 0;  // Message::size()
};

struct StoredMessage
    : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
  MessageRef body;  // Null while it is in the table only.
  MessageId id = MessageId::none;
  Instant expires_at = Instant::never();
  std::uint64_t digest = 0;  // Of the body, while it is away.
  std::uint32_t size = 0;    // Message::size()
  std::uint32_t references = 0;
  std::uint32_t packed_references = 0;  // Those among them that packed deliveries have.
  mutable std::uint32_t counted = 0;    // State::check()'s own.
  bool has_row = false;                 // It has a row, or the changes under way give it one.
  bool retained = false;                // A topic's: stays in memory, subscribers get it at once.

  [[nodiscard]] MessageSummary summary() const {
    return {body ? &body : nullptr, id, expires_at, size};
  }
};

// In the order of their ids, if nothing else is said.
using StoredList =
    boost::intrusive::list<StoredMessage, boost::intrusive::constant_time_size<false>>;

}  // namespace tandemq
