// CommitQuorum: whether commits need the standby. It admits a standby that has nearly caught up,
// later each time if standbys come and go, and keeps the one that was lost until this node may go
// on alone. CommitPoint counts up to where the log is committed.
//
// An order that safety rests on: a standby that was lost is needed by every commit until the shell
// has confirmed `alone`; one that has caught up is in sync only when `pair` is confirmed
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
  // All of `log` is committed. `relaxed`: see CommitPoint.
  CommitQuorum(const ReplicationConfig& config, bool relaxed, const RecentLog& log);

  // ---- This node.
  void local(Lsn written, Lsn flushed);
  void await(const Awaited& awaited) { awaited_ = awaited; }
  // This node stops leading: a record that a standby in sync may lack is not committed any more.
  void stop_leading();
  // A newer term has begun: this node commits nothing more.
  void supersede();

  // ---- The standby.
  void standby(const Durable& acknowledged);
  // Of async: lets only so much be acknowledged that the standby lacks no more than
  // replication.max_lag_bytes.
  void limit_lag(const Durable& acknowledged);
  // `is_near`: the standby is connected, and has almost everything.
  void admit(const Durable& acknowledged, bool is_near, Instant now);
  // False: no commit needs it, or not any more.
  [[nodiscard]] bool lose_standby(Instant now);

  [[nodiscard]] QuorumChange wanted_change() const;
  // The wanted change is durable. True: from now on the standby is in sync.
  [[nodiscard]] bool confirm_change(Instant now);

  // ---- What follows from it.
  [[nodiscard]] CommitPoint::Phase phase() const { return point_.phase(); }
  [[nodiscard]] Lsn committed() const { return point_.committed(); }  // At the node's level.
  [[nodiscard]] const Committed& levels() const { return point_.levels(); }
  [[nodiscard]] Lsn written() const { return point_.local().written; }  // Here.
  [[nodiscard]] bool in_sync() const;
  // Some committed records are on the disk of the standby that was lost, and not yet on this one.
  [[nodiscard]] bool relies_on_lost_standby() const;
  // All of the log is committed, and no output waits for another level.
  [[nodiscard]] bool is_settled() const;
  // A commit at the node's level takes a sync of this node's disk.
  [[nodiscard]] bool syncs_commits() const { return point_.needs_flush(); }
  // A write of a later record on this node commits nothing before the standby's next answer.
  [[nodiscard]] Lsn write_awaited() const;
  // Something waits for the disk of this node, or of the standby.
  [[nodiscard]] bool needs_flush() const;
  [[nodiscard]] bool needs_standby_flush() const;
  // Since when commits wait for the standby, but not before it was admitted. Never: none does.
  [[nodiscard]] Instant waiting_since() const;
  // Returns the first record whose age or size may still decide about the standby.
  [[nodiscard]] Lsn first_unconfirmed() const;
  // When a standby that stays near can be admitted.
  [[nodiscard]] Instant admission_at() const;

 private:
  [[nodiscard]] Lsn first_awaited() const;

  const ReplicationConfig& config_;
  const RecentLog& log_;
  CommitPoint point_;
  Awaited awaited_;
  QuorumChange change_ = QuorumChange::none;
  bool is_over_ = false;  // What this node writes is not committed any more.

  Instant near_since_ = Instant::never();
  Instant admitted_at_;
  Milliseconds hold_down_{};
  Instant paired_at_;
};

}  // namespace tandemq
