// Gate: holds back outputs until they may be sent. An output that depends on a record waits until
// that record is committed at the level that the output requires. Then all outputs of that level up
// to it are released in order. The gate decides nothing else and withdraws outputs only when
// the role ends. It is modelled on PostgreSQL's syncrep queue and Tarantool's limbo.
// Owned by the role object; core thread.
#pragma once

#include "broker/output.hpp"
#include "journal/committed.hpp"
#include "journal/record.hpp"

#include <array>
#include <deque>
#include <vector>

namespace tandemq {

class Gate {
 public:
  // `outputs` depend on the record at `lsn`; lsns never fall. Takes the content.
  void hold(Lsn lsn, CommitLevel level, Outputs& outputs);
  // Appends the outputs that may be sent now, lower levels first. An output that waited for a
  // higher level than earlier ones on its connection stays behind them.
  void release(const Committed& committed, std::vector<Outputs>& out);
  // Drops all held outputs, and appends to `out` only those that close a connection.
  void abandon(std::vector<Outputs>& out);

  [[nodiscard]] std::size_t held_count() const;  // Batches.
  // The first record on which an output waits at this level; UINT64_MAX: none.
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
