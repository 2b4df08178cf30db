// Materialiser: copies live data from the State to the tables. It does so with a delay, so a
// message that is acknowledged quickly is never written there. A round collects the changes between
// two batches, waits until their position is settled, and passes them to the store. Rounds do not
// overlap.
// It writes nothing itself. Owned by the role object; core thread.
#pragma once

#include "session/state.hpp"

#include <optional>

namespace tandemq {

class Materialiser {
 public:
  Materialiser(State& state, Lsn tables_at) : state_(state), collected_at_(tables_at) {}

  // Sets the bound for messages that have no row, and therefore cannot leave memory.
  void set_unwritten_max(std::uint64_t bytes) { unwritten_bytes_max_ = bytes; }

  // Whether a round should begin, the log standing at `last`.
  [[nodiscard]] bool due(Lsn last, Instant now) const;
  [[nodiscard]] Instant next_due(Lsn last) const;
  // All of the State must be in records up to `at`.
  void collect(const Position& at, Instant now);
  // The round, once the log is committed up to its position.
  std::optional<TableChanges> take(Lsn committed);
  // What was taken is in the tables.
  void written();

  [[nodiscard]] bool under_way() const { return under_way_; }
  // Whether the store is still writing a round while the next one has grown as large as it may be.
  [[nodiscard]] bool is_behind() const;
  // The same, but only for the bound of set_unwritten_max().
  [[nodiscard]] bool is_out_of_memory() const;

 private:
  [[nodiscard]] bool has_backlog_grown() const;

  State& state_;
  Lsn collected_at_;
  Instant next_round_;        // Not before, unless there is much to write.
  std::uint64_t queued_ = 0;  // Messages in all queues at the last round.
  std::uint64_t unwritten_bytes_max_ = UINT64_MAX;
  std::optional<TableChanges> changes_;
  bool under_way_ = false;
};

}  // namespace tandemq
