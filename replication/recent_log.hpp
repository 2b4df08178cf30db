// RecentLog: the end position of this node's log, and a cache of its last records. A standby that
// keeps up gets its records from here instead of the disk. It holds up to 32 MB, and always the
// last record. Pure; owned by Feed or FollowerFeed, one thread.
#pragma once

#include "storage/journal/record.hpp"

#include <cstdint>
#include <deque>
#include <vector>

namespace tandemq {

class RecentLog {
 public:
  // Creates an empty cache for a log that ends at `end`. Without `keeps_records`, for a node that
  // can have no standby, only the end is tracked.
  RecentLog(const Position& end, bool keeps_records);

  void append(const Record& record, Instant now);
  // Drops records before `needed_from` until no more than `bytes_max` are left.
  void shrink(std::uint64_t bytes_max, Lsn needed_from);

  [[nodiscard]] const Position& end() const { return end_; }
  // Returns the oldest record in memory, or the LSN of the next record if there is none.
  [[nodiscard]] Lsn first() const { return end_.lsn + 1 - records_.size(); }
  // Returns records starting at `from`, until their total size reaches `bytes_max`. Returns none if
  // `from` is not in memory.
  [[nodiscard]] std::vector<RecordBytes> read(Lsn from, std::uint64_t bytes_max) const;
  // Returns when the record was appended. It must be in memory.
  [[nodiscard]] Instant appended_at(Lsn lsn) const { return records_[lsn - first()].at; }
  // Returns the total size of the records in memory from `from` on.
  [[nodiscard]] std::uint64_t bytes_from(Lsn from) const;
  // Returns the highest LSN such that the records in memory from `from` up to it total at most
  // `bytes`.
  [[nodiscard]] Lsn last_within(Lsn from, std::uint64_t bytes) const;

 private:
  struct Recent {
    RecordBytes bytes;
    Instant at;
    std::uint64_t bytes_before = 0;  // The total size of all records appended before this one.
  };

  bool keeps_records_;
  Position end_;
  std::deque<Recent> records_;  // The back is at end_.
  std::uint64_t bytes_ = 0;
  std::uint64_t appended_bytes_ = 0;  // The total size of all records ever appended.
};

}  // namespace tandemq
