// CommitQuorum: decides whether commits need the standby. It admits a standby that has nearly
// caught up, with a growing delay if the standby keeps dropping out. Its CommitPoint computes how
// far the log is committed.
//
// Safety depends on this order: every commit still needs a lost standby until the owner has
// confirmed `alone`, and a standby that has caught up is in sync only once `pair` is confirmed
// (invariants I4 and I5). Pure; owned by Feed, core thread.
#pragma once

#include "base/time.hpp"
#include "config/replication_config.hpp"
#include "replication/commit_point.hpp"
#include "replication/recent_log.hpp"

#include <cstdint>

namespace tandemq {

// A change that has to be permitted and durable in node.state before it takes effect.
enum class QuorumChange : std::uint8_t {
  none,
  alone,  // Commits need this node only.
  pair,   // The standby is in sync, and may be promoted.
};

class CommitQuorum {
 public:
  // Starts without a standby, and with all of `log` committed. With `relaxed`, a node without a
  // standby commits a record once it is written, without a flush.
  CommitQuorum(const ReplicationConfig& config, bool relaxed, const RecentLog& log);

  // ---- This node.
  // Records how far this node has written and flushed its log.
  void local(Lsn written, Lsn flushed);
  void await(const Awaited& awaited) { awaited_ = awaited; }
  // Stops committing further writes of this node, because it is giving up the lead. Has no effect
  // if it leads alone.
  void stop_leading();
  // Stops committing further writes of this node and cancels wanted_change(), because another node
  // has begun a newer term.
  void supersede();

  // ---- The standby.
  void standby(const Durable& acknowledged);
  // In async mode: limits commits so that the standby lacks at most replication.max_lag_bytes.
  void limit_lag(const Durable& acknowledged);
  // Makes commits need the standby once it has been connected and nearly caught up (`is_near`) for
  // long enough. Once it has every record up to that moment, wanted_change() becomes `pair`.
  void admit(const Durable& acknowledged, bool is_near, Instant now);
  // Forgets the earlier losses, which make admit() wait.
  void end_hold_down() { hold_down_ = 0ms; }
  // Records the loss of the standby, so that wanted_change() becomes `alone`, and returns true.
  // Returns false if commits did not need the standby or the loss is already known.
  [[nodiscard]] bool lose_standby(Instant now);

  // Returns the switch to committing alone or with the standby that the owner should now permit and
  // record in node.state, or `none`.
  [[nodiscard]] QuorumChange wanted_change() const;
  // Applies wanted_change(), which the owner has recorded in node.state. Returns true if the
  // standby has become in sync, and false for any other change or none.
  [[nodiscard]] bool confirm_change(Instant now);

  // ---- State.
  [[nodiscard]] CommitPoint::Phase phase() const { return point_.phase(); }
  // Returns the last record that is committed as replication.mode requires.
  [[nodiscard]] Lsn committed() const { return point_.committed(); }
  [[nodiscard]] const Committed& levels() const { return point_.levels(); }
  // Returns the last record written on this node.
  [[nodiscard]] Lsn written() const { return point_.local().written; }
  [[nodiscard]] bool in_sync() const;
  // Returns whether some committed records are on the lost standby's disk but not yet on this one.
  [[nodiscard]] bool relies_on_lost_standby() const;
  // Returns whether the whole log is committed, and no acknowledgement waits for a stricter commit
  // level.
  [[nodiscard]] bool is_settled() const;
  // Returns whether an ordinary commit currently requires a sync of this node's disk.
  [[nodiscard]] bool syncs_commits() const { return point_.needs_flush(); }
  // Returns the last record whose local write or sync can advance a commit before the standby
  // responds again, or UINT64_MAX if there is no such limit.
  [[nodiscard]] Lsn write_awaited() const;
  // Returns whether a commit, or the switch to committing alone, needs a flush of this node's log.
  [[nodiscard]] bool needs_flush() const;
  // Returns the last record that a pair in the mode `flushed` must flush at once. Later ones, such
  // as subscribers' acknowledgements, join the next commit or the periodic sync, which spares the
  // disks.
  [[nodiscard]] Lsn flush_awaited() const;
  // Returns whether commits need the standby to flush its log.
  [[nodiscard]] bool needs_standby_flush() const;
  // Returns the first record for which an output waits on the standby.
  [[nodiscard]] Lsn first_awaited() const;
  // Returns since when commits have waited for the standby, at the earliest since its admission.
  // Returns never if no commit waits.
  [[nodiscard]] Instant waiting_since() const;
  // Returns the first record that the standby has yet to receive or acknowledge as required, or
  // UINT64_MAX if commits do not need the standby.
  [[nodiscard]] Lsn first_unconfirmed() const;
  // Returns when commits can begin to need a standby that stays nearly caught up. Returns never if
  // there is no such standby, or commits need it already.
  [[nodiscard]] Instant admission_at() const;

 private:
  const ReplicationConfig& config_;
  const RecentLog& log_;
  CommitPoint point_;
  Awaited awaited_;
  QuorumChange change_ = QuorumChange::none;
  bool is_over_ = false;  // This node's further writes no longer count towards commits.

  Instant near_since_ = Instant::never();
  Instant admitted_at_;
  Milliseconds hold_down_{};
  Instant paired_at_;
};

}  // namespace tandemq
