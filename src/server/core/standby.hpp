// Standby: the role of the node that replicates the primary. It keeps the same log and a current
// State, so a promotion loads nothing. Its tables lag like the primary's, and never pass the
// committed position. It does no I/O: it returns frames, records and actions for its owner to
// execute. Owned by LogReceiver; core thread.
#pragma once

#include "base/time.hpp"
#include "config/buffer_sizes.hpp"
#include "replication/standby_replay.hpp"
#include "replication/standby_status.hpp"
#include "server/core/materialiser.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace tandemq {

struct Config;

// ---- Actions that the owner must execute, in order.
struct PersistTerm {  // Write the term to node.state before sending any frame.
  Term term;
};
struct PersistOutdated {};  // Note in node.state that the primary continues alone.
struct PersistInSync {};    // Note that this node has every committed record.
struct CutTail {            // Export the records after `lsn`, truncate them, and restart.
  Lsn lsn = 0;
};
struct StartSnapshot {
  SnapshotBegin begin;
};
// The primary has stopped sealing, and this node has its whole log. Take over, or call decline().
struct TakeOver {
  std::string reach;  // Empty if an operator asked for it. See PairController.
};
struct SwitchoverRefused {  // The primary has refused ask_to_lead().
  std::string reason;
};
// Close the link to the primary.
struct HangUp {
  std::string reason;
  bool alarm = false;     // True if the reason should be logged as an error.
  bool restarts = false;  // True if the node must restart from the data on its disk.
};
using StandbyAction =
    std::variant<PersistTerm, PersistOutdated, PersistInSync, CutTail, StartSnapshot, SnapshotRows,
                 SnapshotEnd, TakeOver, SwitchoverRefused, HangUp>;

class Standby {
 public:
  enum class Phase : std::uint8_t { absent, greeting, following, snapshot };

  // `state` must match the log at `end`. The tables are current to `tables_at`.
  // With `slice_is_over`, large records and rounds are done in pages, which tick() continues.
  Standby(State& state, const Config& config, const Position& end, Lsn tables_at, Term term_seen,
          SliceIsOver slice_is_over = {});

  // ---- The link to the primary.
  // Starts the handshake on a new link to the primary, and returns `hello` with this node's term
  // and log position filled in. If `hello` already asks for a snapshot, it keeps its own position,
  // which describes a damaged store.
  [[nodiscard]] Hello connected(Hello hello, Instant now);
  // Ends the link after the primary or the network has closed it. The records that have arrived
  // are applied at once, so take_records() may have more.
  void disconnected();
  // Ends the link for a reason of this node's own. The silence that follows says nothing about the
  // primary, so this node is no longer in sync.
  void withdraw();
  // Returns false while this node has left a primary because its own disk is low.
  [[nodiscard]] bool wants_primary() const { return !awaits_space_; }
  void on_frame(Frame&& frame, Instant now);
  // Restarts the timeout of the link to the primary. Call it for every frame, even one that is not
  // passed to on_frame().
  void note_traffic(Instant now) { last_frame_at_ = now; }
  // Marks this node as out of sync, because it has learned outside this link that the primary
  // continues alone. Closes the link, because frames still in transit on it are older.
  void outdated();
  void tick(Instant now);
  [[nodiscard]] Instant next_due() const;
  // A steady stream of small records is written at once, but applied in batches, because the first
  // record after a sleep finds the processor's caches cold. Any other frame and the end of the link
  // complete the batch. So does this call, which must precede a decision to lead. Returns false if
  // a record of the batch does not fit the State; see differs().
  bool apply_deferred();

  // ---- Planned switchover.
  void ask_to_lead();  // Asks the primary for a switchover. Only in Phase::following.
  // Rejects a TakeOver action, and tells the primary why.
  void decline(const std::string& reason);

  // ---- The store.
  // Records how far the local log is written and synced.
  void on_log_progress(Lsn written, Lsn flushed);
  void tables_written();
  // Notes that the local store is damaged, so that this node closes the link at the next Ping and
  // then asks for a full sync.
  void store_damaged() { damaged_ = true; }
  // Sets whether the disk is nearly full. If so, this node records that it is outdated and closes
  // the link at the next Ping. Without a primary it may still have to lead.
  void set_disk_low(bool low);
  // Tells the primary how many rows of the snapshot have been stored.
  void snapshot_taken(std::uint64_t rows);

  [[nodiscard]] std::vector<Record> take_records();
  [[nodiscard]] std::optional<TableChanges> take_tables();
  [[nodiscard]] std::vector<Frame> take_frames();
  [[nodiscard]] std::vector<StandbyAction> take_actions();

  [[nodiscard]] StandbyStatus status() const {
    return {end(),          phase_ == Phase::greeting,
            in_sync_,       wants_snapshot_,
            last_frame_at_, replay_.progress().flushed >= end().lsn};
  }
  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] const Position& end() const { return replay_.end(); }
  // Returns the last record that is known to be committed. After a restart, only the tables tell.
  [[nodiscard]] Lsn committed() const { return std::max(tables_at_, replay_.committed()); }
  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] const Position& primary_end() const { return primary_end_; }
  // Returns the last record that this log shares with the primary's, as of the last full sync.
  [[nodiscard]] Lsn snapshot_fork() const { return snapshot_fork_; }
  [[nodiscard]] Term term_seen() const { return term_seen_; }
  // Returns when the primary last sent a frame or the link came up, or zero.
  [[nodiscard]] Instant last_frame_at() const { return last_frame_at_; }
  // Returns true if the primary last reported this node in sync. After a lost link that may be
  // stale.
  [[nodiscard]] bool in_sync() const { return in_sync_; }
  // Returns true if the local data do not match the log, so that this node must not take over.
  [[nodiscard]] bool differs() const { return wants_snapshot_; }
  // Returns true if each batch of records must be synced to disk. That is always so without a
  // primary, because only synced records may replace those of a damaged peer.
  [[nodiscard]] bool wants_flush() const {
    return replay_.wants_flush() || phase_ == Phase::greeting || phase_ == Phase::absent;
  }
  // Returns the last table changes before a promotion, if any. Call it after the writer has
  // stopped; write the changes, then call tables_written().
  [[nodiscard]] std::optional<TableChanges> finish_tables();
  [[nodiscard]] Lsn tables_at() const { return tables_at_; }

 private:
  [[nodiscard]] bool is_between_pages() const {
    return replay_.is_applying() || materialiser_.is_collecting();
  }
  [[nodiscard]] bool is_busy() const { return is_between_pages() || !waiting_.empty(); }
  void continue_pages();
  void dispatch(Frame&& frame);
  [[nodiscard]] bool may_defer(const Records& records) const;
  void note_applied(const Result<void>& applied);
  void on(Welcome&& welcome);
  void on(const Refused& refused);
  void on(Records&& records);
  void on(const Ping& ping);
  void on(const StateDigest& digest);
  void on(const HandOver& hand_over);
  void hang_up(std::string reason, bool alarm = false);
  void report_mismatch(const std::string& reason);
  void send_progress();

  State& state_;
  const BufferSizes buffers_;
  const Milliseconds timeout_;
  const bool acks_on_receipt_;  // The replication mode does not wait for the write.
  const SliceIsOver slice_is_over_;
  std::deque<Frame> waiting_;  // The frames that need the State, while pages have it.
  StandbyReplay replay_;
  Materialiser materialiser_;
  Lsn tables_at_;
  Phase phase_ = Phase::absent;
  Term term_seen_;
  Position primary_end_;
  Lsn snapshot_fork_ = 0;
  Instant last_frame_at_;
  Instant last_records_at_;
  Instant steady_since_;  // Records have arrived without a long gap since then.
  Instant now_;
  Instant acks_paused_until_ = Instant::never();  // See take_frames().
  std::uint64_t ping_ = 0;                        // The number of the last Ping on this link.
  bool in_sync_ = false;
  bool wants_snapshot_ = false;  // The local data are unusable.
  bool damaged_ = false;
  bool disk_low_ = false;
  bool awaits_space_ = false;  // See wants_primary().
  bool ack_pending_ = false;   // There is progress to report to the primary.
  std::vector<Frame> frames_;
  std::vector<StandbyAction> actions_;
};

}  // namespace tandemq
