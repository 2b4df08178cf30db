// PackedQueue: the tail of a persistent session's queue, in about 4 bytes for each delivery. A
// packed delivery refers to its message by id, so the message can be packed too
// (storage/state/message_table.hpp). Access and removal at any index take logarithmic time.
// Owned by Outgoing; only State changes it.
#pragma once

#include "storage/state/delivery.hpp"
#include "storage/state/message_table.hpp"
#include "storage/state/packed_numbers.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

namespace tandemq {

class PackedQueue {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] Delivery operator[](std::size_t i) const;
  // Returns the index of the first delivery with this sequence or a later one; size() if there is
  // none.
  [[nodiscard]] std::size_t first_from(std::uint64_t sequence) const;
  [[nodiscard]] std::uint64_t last_sequence() const;  // The queue must not be empty.
  // Appends to `ids` the message id of each delivery that has the retain flag.
  void list_retained(std::vector<MessageId>& ids) const;

  // Appends a queued delivery of this message, counts the reference in `messages`, and returns the
  // message's summary. The table must be the same each time, and must not move.
  MessageSummary push_back(DeliveryEntry&& entry, MessageId message, MessageTable& messages);
  // Continues the run of the last delivery with `rest`, many times as fast as push_back() would,
  // and returns the totals of the new deliveries. Stops at the end of the chunk, or where
  // MessageTable::add_packed_references() stops. The queue must not be empty.
  DeliveryTotals append_run(std::span<const RunDelivery> rest);
  // Removes and returns delivery `i`. The result takes over its reference to the message.
  DeliveryEntry take(std::size_t i);
  Delivery set_has_row(std::size_t i);  // Returns the delivery, with only the id in its summary.
  void clear_has_row();

 private:
  enum Column : std::size_t { kSequence, kMessage, kShare, kFlags, kIdentifiers, kColumnCount };

  // The deliveries within a range of sequences. It may be empty, unless it is the last one.
  struct Chunk {
    std::uint64_t first_sequence = 0;  // The start of the range.
    PackedNumbers<kColumnCount> deliveries;
    // The different lists of Subscription Identifiers. kIdentifiers is an index plus one, or 0.
    std::vector<std::unique_ptr<const SubscriptionIds>> identifiers;

    // Returns delivery `i`, with only the id set in its summary.
    [[nodiscard]] Delivery read(std::size_t i) const;
    std::uint64_t add_identifiers(std::unique_ptr<const SubscriptionIds> ids);
  };

  // Returns the chunk of the i-th delivery, and its index there.
  [[nodiscard]] std::pair<std::size_t, std::size_t> locate(std::size_t i) const;
  // Returns the number of deliveries in the chunks before this one.
  [[nodiscard]] std::size_t count_before(std::size_t chunk) const;
  void append_count(std::size_t count);
  void drop_empty_chunks();

  MessageTable* messages_ = nullptr;
  std::vector<Chunk> chunks_;
  std::vector<std::size_t> counts_;  // The sizes of the chunks, as a Fenwick tree.
  std::size_t size_ = 0;
  std::size_t empty_chunks_ = 0;
};

}  // namespace tandemq
