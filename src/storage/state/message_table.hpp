// MessageTable: the logged messages by id, and the rows of Table::messages that hold them.
//
// A message is *packed* if its body is only on disk and no DeliveryEntry points to it. It then
// takes about 12 bytes in its MessageRow. Every other message is a StoredMessage in a MessageIndex.
// Both forms have everything that State::apply() and State::digest() need, so neither function
// waits for the disk.
// Owned by State, which alone changes it.
#pragma once

#include "storage/state/delivery.hpp"
#include "storage/state/message_index.hpp"
#include "storage/state/packed_numbers.hpp"
#include "storage/state/stored_message.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace tandemq {

struct PackedMessage {
  MessageId id = MessageId::none;
  Instant expires_at;
  std::uint64_t digest = 0;
  std::uint32_t size = 0;
  std::uint32_t references = 0;  // The number of deliveries, all of which are packed.
};

struct DeliveryTotals {
  std::size_t count = 0;                  // The number of deliveries; may be 0.
  std::size_t bytes = 0;                  // Their total size.
  Instant expires_at = Instant::never();  // Their earliest expiry.
};

// The limits for a row of messages. A single message may exceed the limit on bytes.
inline constexpr std::size_t kRowMessagesMax = 256;
inline constexpr std::uint64_t kRowBytesMax = 65'536;

// The index of one row of Table::messages. The row is deleted with its last message.
class MessageRow {
 public:
  // Build the index from at least one message, sorted by id.
  explicit MessageRow(const std::vector<MessageRef>& unpacked);
  explicit MessageRow(const std::vector<PackedMessage>& packed);

  // Returns the number of messages in the row on disk, including those that have been removed
  // since.
  [[nodiscard]] std::size_t size() const { return messages_.size(); }
  [[nodiscard]] MessageId id(std::size_t i) const {
    return static_cast<MessageId>(messages_.get(i, kId));
  }
  // Returns the index of the message, or size() if the row does not have it.
  [[nodiscard]] std::size_t index_of(MessageId message) const;

  // Encode and decode a row whose messages are all packed and without references, as they are in a
  // summary (storage/state/summary_rows.hpp). read() returns nothing if the bytes are anything
  // else.
  void write(Writer& writer) const;
  static std::optional<MessageRow> read(Reader& reader);

  std::size_t alive = 0;  // The number of its messages that have not been removed.

 private:
  friend class MessageTable;
  // kPacked is 0 unless the message is packed, and then its references plus one.
  enum Column : std::size_t { kId, kExpiry, kSize, kPacked, kColumnCount };

  MessageRow() = default;

  [[nodiscard]] MessageSummary summary(std::size_t i) const;
  [[nodiscard]] PackedMessage packed(std::size_t i) const;

  PackedNumbers<kColumnCount> messages_;
  // Empty until a message is packed. Digests are large and rarely read, so they are kept apart.
  std::vector<std::uint64_t> digests_;
};

class MessageTable {
 public:
  using Rows = std::map<MessageId, MessageRow>;  // Keyed by each row's original first message.

  // Returns the stored message, or null if it has been removed or is packed (only in its row).
  [[nodiscard]] StoredMessage* find_unpacked(MessageId id) { return unpacked_.find(id); }
  [[nodiscard]] const StoredMessage* find_unpacked(MessageId id) const {
    return const_cast<MessageTable*>(this)->find_unpacked(id);
  }
  [[nodiscard]] bool holds(MessageId id) const;
  // Returns holds(id), and remembers the row of a packed message. The next search within that row
  // is then quick.
  [[nodiscard]] bool seek(MessageId id);
  [[nodiscard]] std::size_t size() const { return unpacked_.size() + packed_count_; }
  [[nodiscard]] std::size_t packed_count() const { return packed_count_; }
  // Return the summary and the digest of a message, which must be in the table.
  [[nodiscard]] MessageSummary summary(MessageId id) const;
  [[nodiscard]] std::uint64_t digest(MessageId id) const;
  [[nodiscard]] std::vector<MessageId> unreferenced() const;  // Visits every message.

  // Adds a message with its body, and without references.
  StoredMessage& add(const MessageRef& body);
  void erase(const StoredMessage& stored) { unpacked_.erase(stored.id); }

  // Returns the message, unpacked if necessary; null if it is gone. The result is valid until
  // erase() or pack_if_idle().
  StoredMessage* unpack(MessageId id) {
    StoredMessage* const found = find_unpacked(id);
    return found != nullptr ? found : unpack_from_row(id);
  }
  // Packs the message unless its body is in memory or a DeliveryEntry points to it.
  void pack_if_idle(const StoredMessage& stored) {
    if (!stored.body && stored.references == stored.packed_references) pack(stored);
  }
  // Counts a new packed delivery of a message that the table holds, and returns the message's
  // summary. Neither packs nor unpacks the message.
  MessageSummary add_packed_reference(MessageId id);
  // Counts a reference for each of these packed deliveries, and returns their totals. Stops after
  // 64, or at a message that is not packed in the row of the last seek().
  DeliveryTotals add_packed_references(std::span<const RunDelivery> deliveries);
  // Turns the reference of a packed delivery into that of a DeliveryEntry. Unpacks the message if
  // necessary, and returns it.
  StoredMessage& unpack_reference(MessageId id);

  [[nodiscard]] const Rows& rows() const { return rows_; }
  // Returns the row of a message that has one.
  [[nodiscard]] Rows::iterator row_of(MessageId id) { return std::prev(rows_.upper_bound(id)); }
  // Returns true if no row has this message or a later one.
  [[nodiscard]] bool is_after_rows(MessageId id) const;
  // Appends a row with the key `first` after all others, for messages that are already in the
  // table.
  void add_row(MessageId first, const std::vector<MessageRef>& unpacked);
  // Appends a row with the key `first` after all others, and adds its messages, which are packed.
  void add_row(MessageId first, MessageRow packed);
  void erase_row(Rows::iterator row);
  // Drops the removed messages from the index of the row with the key `first`, and returns the ids
  // of those that remain. The result is empty if there is no such row.
  std::vector<MessageId> trim_row(MessageId first);
  void clear_rows();  // No message may be packed.

  template <class Visit>
  void for_each_unpacked(Visit visit) {
    unpacked_.for_each(visit);
  }
  void for_each_packed(const std::function<void(const PackedMessage&)>& visit) const;

 private:
  using Place = std::pair<MessageRow*, std::size_t>;

  // Returns the place of a packed message in this row, which may be null.
  static Place find_packed_in(const MessageRow* row, MessageId id);
  [[nodiscard]] Place find_packed(MessageId id) const;  // The row is null unless it is packed.
  [[nodiscard]] Place existing_packed(MessageId id) const;
  StoredMessage* unpack_from_row(MessageId id);
  void pack(const StoredMessage& stored);

  MessageIndex unpacked_;
  Rows rows_;
  MessageRow* sought_row_ = nullptr;  // See seek().
  std::size_t packed_count_ = 0;
};

}  // namespace tandemq
