// RecentLog: where this node's log ends, and its last records in memory. A standby that keeps up
// gets its records from here, not from the disk. Holds up to 32 MB, and always the last record.
// Pure; owned by Feed, core thread.
#pragma once

#include "journal/record.hpp"

#include <cstdint>
#include <deque>
#include <vector>

namespace tandemq {

class RecentLog {
 public:
  // The log ends at `end`. `keeps_records`: false if no standby can ever ask for them.
  RecentLog(const Position& end, bool keeps_records);

  void append(const Record& record, Instant now);
  // Drops records before `needed_from` until no more than `bytes_max` are left.
  void shrink(std::uint64_t bytes_max, Lsn needed_from);

  [[nodiscard]] const Position& end() const { return end_; }
  // The oldest record in memory. If there is none: the next one of the log.
  [[nodiscard]] Lsn first() const { return end_.lsn + 1 - records_.size(); }
  // The records from `from` on until they have `bytes_max`, at least one. None: `from` is not in
  // memory.
  [[nodiscard]] std::vector<SharedText> read(Lsn from, std::uint64_t bytes_max) const;
  // Of a record in memory.
  [[nodiscard]] Instant appended_at(Lsn lsn) const { return records_[lsn - first()].at; }
  // Of those from `from` on that are in memory.
  [[nodiscard]] std::uint64_t bytes_from(Lsn from) const;
  // The last record for which those from `from` on, as far as they are in memory, have no more than
  // `bytes`.
  [[nodiscard]] Lsn last_within(Lsn from, std::uint64_t bytes) const;

 private:
  struct Recent {
    SharedText bytes;
    Instant at;
    std::uint64_t bytes_before = 0;  // Of all records that were appended before.
  };

  const bool keeps_records_;
  Position end_;
  std::deque<Recent> records_;  // The back is at end_.
  std::uint64_t bytes_ = 0;
  std::uint64_t appended_bytes_ = 0;  // Of all records that were appended here.
};

}  // namespace tandemq
