// CommitPoint: computes how far the log is committed, that is, durable on every node that the role
// requires. It only calculates; its owner, CommitQuorum, decides when a standby is needed. Pure;
// core thread.
//
// At the node's commit level (replication.mode):
//
//   phase      a record is committed when
//   solo       it is flushed here (relaxed: written)
//   admitting  it is flushed here, and the standby has it as the mode asks
//   paired     it is written here (flushed: flushed), and the standby has it as the mode asks
//
// From the moment a standby is admitted every commit needs it. Once it has the barrier, the record
// that was last at that moment, it may be declared in sync: it has every committed record, and may
// be promoted.
//
// Acknowledgements may ask for another level (base/commit_level.hpp). Without a standby, every
// level above `async` means this node's disk.
#pragma once

#include "config/replication_config.hpp"
#include "replication/protocol.hpp"
#include "storage/journal/committed.hpp"

#include <cstdint>

namespace tandemq {

class CommitPoint {
 public:
  enum class Phase : std::uint8_t { solo, admitting, paired };

  // Starts without a standby, and with everything up to `lsn` committed. With `relaxed`, a node
  // without a standby commits a record once it is written, without a flush.
  CommitPoint(ReplicationMode mode, bool relaxed, Lsn lsn);

  // Records how far this node has written and flushed its log.
  void local(Lsn written, Lsn flushed);
  // Makes every commit need the standby, which has nearly caught up. It may be declared in sync
  // once it has the record `last`.
  void admit(Lsn last);
  // Records the standby's progress. Ignored in the phase `solo`.
  void standby(const Durable& progress);
  // In async mode: allows commits only up to `lsn`, which limits the standby's lag.
  void allow(Lsn lsn);
  // Returns whether the standby is being admitted and has the record that was passed to admit(), so
  // that it may be declared in sync.
  [[nodiscard]] bool has_barrier() const;
  void pair();
  // Records that the standby is lost. Commits still need it, and now also need this node's disk,
  // because this node may be listed alone before remove() is called.
  void leave();
  // Makes commits independent of the standby. The caller has ensured that this is allowed.
  void remove();

  // Returns the last record that is committed as replication.mode requires. It never decreases.
  [[nodiscard]] Lsn committed() const { return levels_.at(level_); }
  [[nodiscard]] const Committed& levels() const { return levels_; }
  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] const Durable& standby() const { return standby_; }
  [[nodiscard]] const Durable& local() const { return local_; }
  // Returns the last record that the standby has as the mode requires; in async mode, the limit set
  // by allow().
  [[nodiscard]] Lsn standby_lsn() const;
  // Returns whether a commit waits for a flush on this node.
  [[nodiscard]] bool needs_flush() const;

 private:
  void update();
  [[nodiscard]] Committed with_standby() const;

  const ReplicationMode mode_;
  const bool relaxed_;
  const CommitLevel level_;
  Phase phase_ = Phase::solo;
  bool leaves_ = false;
  Committed levels_;
  Lsn allowed_ = UINT64_MAX;
  Lsn barrier_ = 0;  // The record that a standby must have before it is in sync.
  Durable local_;
  Durable standby_;
};

}  // namespace tandemq
