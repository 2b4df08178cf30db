// Committed: the last committed record at each CommitLevel. Plain values.
#pragma once

#include "base/commit_level.hpp"
#include "storage/journal/term.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace tandemq {

class Committed {
 public:
  // Sets every level to `lsn`, except `memory`, at which everything is committed. The conversion is
  // implicit, because one LSN is enough where no message has its own level.
  Committed(Lsn lsn = 0) {  // NOLINT(google-explicit-constructor)
    up_to_.fill(lsn);
    up_to_[index(CommitLevel::memory)] = UINT64_MAX;
  }

  [[nodiscard]] Lsn at(CommitLevel level) const { return up_to_[index(level)]; }
  void set(CommitLevel level, Lsn lsn) { up_to_[index(level)] = lsn; }

  // Raises each level to its value in `to`, and lowers none. If no level is ahead of a weaker one
  // in either operand, the same holds for the result.
  void advance(const Committed& to) {
    for (std::size_t i = 0; i < kCommitLevels; ++i)
      if (up_to_[i] < to.up_to_[i]) up_to_[i] = to.up_to_[i];
  }
  bool operator==(const Committed&) const = default;

 private:
  std::array<Lsn, kCommitLevels> up_to_;
};

// The records for which the primary waits.
struct Awaited {
  // For each level other than the node's own, the first record that an output waits for, or
  // UINT64_MAX if there is none.
  Lsn local = UINT64_MAX;
  Lsn written = UINT64_MAX;
  Lsn flushed = UINT64_MAX;
  Lsn last = UINT64_MAX;  // No output waits for a later record, at any level.
};

}  // namespace tandemq
