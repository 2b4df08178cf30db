// Materialiser: decides when changes of the State are copied to the tables (a checkpoint). It lags
// behind the log, so a message that is acknowledged quickly never reaches the tables. A round
// collects the changes between two batches, waits until their position is committed, and hands them
// out for writing. Rounds do not overlap. Does no I/O. Owned by Primary or Standby; core thread.
#pragma once

#include "base/slice_is_over.hpp"
#include "storage/state/state.hpp"

#include <optional>

namespace tandemq {

class Materialiser {
 public:
  Materialiser(State& state, Lsn tables_at) : state_(state), collected_at_(tables_at) {}

  // Sets the most bytes of messages that may wait in memory to be written to the tables.
  void set_unwritten_max(std::uint64_t bytes) { unwritten_bytes_max_ = bytes; }

  // Returns true if the next round of copying changes to the tables should begin. `last` is the end
  // of the log.
  [[nodiscard]] bool due(Lsn last, Instant now) const;
  // Returns when the next round is due by time alone, or never. During a collection, that time
  // is in the past.
  [[nodiscard]] Instant next_due(Lsn last) const;
  // Begins a round by collecting the State's changes for the tables. The log up to `at` must
  // contain all of them.
  void collect(const Position& at, Instant now, const SliceIsOver& slice_is_over = {});
  // Returns true if the time slice ended during the collection. The State must then stay unchanged
  // until continue_collecting() has done the rest.
  [[nodiscard]] bool is_collecting() const { return is_collecting_; }
  void continue_collecting(const SliceIsOver& slice_is_over = {});
  // Returns the collected table changes once the log is committed up to their position, and only
  // once. Returns nothing otherwise.
  std::optional<TableChanges> take(Lsn committed);
  // Ends the round, once its changes are in the tables.
  void written();

  [[nodiscard]] bool under_way() const { return under_way_; }
  // Returns true if the tables are still being written while the changes for the next round have
  // reached their maximum size.
  [[nodiscard]] bool is_behind() const;
  // Returns true if the tables are still being written while further unwritten messages have
  // reached the limit of set_unwritten_max().
  [[nodiscard]] bool is_out_of_memory() const;

 private:
  [[nodiscard]] bool has_backlog_grown() const;

  State& state_;
  Lsn collected_at_;
  Instant next_round_;        // The earliest next round, unless there is much to write.
  std::uint64_t queued_ = 0;  // Messages in all queues at the last round.
  std::uint64_t unwritten_bytes_max_ = UINT64_MAX;
  std::optional<TableChanges> changes_;
  bool under_way_ = false;
  bool is_collecting_ = false;
};

}  // namespace tandemq
