// WalSizes: estimates the size of the log without storing a size for each record. It sets a mark
// every kMarkBytes, and assumes that the records between two marks are of equal size.
// Owned by the Wal, and used on the thread that appends.
#pragma once

#include "storage/journal/record.hpp"

#include <cstdint>
#include <deque>

namespace tandemq {

class WalSizes {
 public:
  static constexpr std::uint64_t kMarkBytes = 64ULL << 10;

  // Resets to an empty log whose next record is `first`.
  void start(Lsn first);
  // Adds the records from the current end up to `next` (exclusive), `bytes` in total.
  void add(Lsn next, std::uint64_t bytes);
  void forget_before(Lsn lsn);
  void forget_from(Lsn lsn);

  [[nodiscard]] std::uint64_t bytes() const { return end_.offset - marks_.front().offset; }
  [[nodiscard]] std::uint64_t bytes_before(Lsn lsn) const;

 private:
  struct Mark {
    Lsn lsn = 1;
    std::uint64_t offset = 0;  // Bytes before this record, counted from start().
  };

  [[nodiscard]] std::uint64_t offset_of(Lsn lsn) const;

  std::deque<Mark> marks_{Mark{}};  // Never empty; the front is the first record held.
  Mark end_;                        // The position after the last record.
};

}  // namespace tandemq
