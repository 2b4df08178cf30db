// Gate: holds back outputs until they may be sent. An output that depends on a record waits until
// that record is committed at the level that the output requires. Then all outputs of that level up
// to it are released in order. The gate decides nothing else, and drops outputs only when the node
// stops being the primary. It is modelled on PostgreSQL's syncrep queue and Tarantool's limbo.
// Owned by Primary; core thread.
#pragma once

#include "broker/output.hpp"
#include "storage/journal/committed.hpp"
#include "storage/journal/record.hpp"

#include <array>
#include <deque>
#include <vector>

namespace tandemq {

class Gate {
 public:
  // Moves `outputs` into the gate until `lsn` is committed at `level`. `lsn` must never decrease.
  void hold(Lsn lsn, CommitLevel level, Outputs& outputs);
  // Appends the outputs that may be sent now, lower levels first. An output that waited for a
  // higher level than earlier ones on its connection stays behind them.
  void release(const Committed& committed, std::vector<Outputs>& out);
  // Drops all held outputs, and appends to `out` only those that close a connection.
  void abandon(std::vector<Outputs>& out);

  [[nodiscard]] std::size_t held_count() const;  // Counts batches, not outputs.
  // Returns the LSN of the first record that outputs wait for at this level, or UINT64_MAX if none
  // wait.
  [[nodiscard]] Lsn awaited(CommitLevel level) const;
  [[nodiscard]] const Committed& released() const { return released_; }

 private:
  struct Held {
    Lsn lsn;
    Outputs outputs;
  };
  std::array<std::deque<Held>, kCommitLevels> held_;
  Committed released_;
};

}  // namespace tandemq
