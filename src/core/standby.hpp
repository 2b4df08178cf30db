// Standby: the role of the node that follows. It keeps the same log as the primary and a warm
// State, so promotion scans and loads nothing. Its tables lag like the primary's and never pass the
// settled position. It sends Hello and follows the log. It asks the shell (pair/log_receiver) to
// truncate a tail, receive a snapshot or persist a term.
// Never serves a client, never leads. Pure; core thread.
#pragma once

#include "base/time.hpp"
#include "config/buffer_sizes.hpp"
#include "core/materialiser.hpp"
#include "replication/standby_replay.hpp"
#include "replication/standby_status.hpp"

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace tandemq {

struct Config;

// ---- What the shell has to do, in order.
struct PersistTerm {  // Before anything is answered: node.state.
  Term term;
};
struct PersistOutdated {};  // The primary goes on alone: node.state.
struct PersistInSync {};    // Everything that was ever committed is here.
struct CutTail {            // Export what follows, cut it off, recover, start again.
  Lsn lsn = 0;
};
struct StartSnapshot {
  SnapshotBegin begin;
};
// The primary seals nothing more, all of it is here: lead, or decline().
struct TakeOver {
  std::string reach;  // Empty: an operator wants it. See PairController::hand_over().
};
struct SwitchoverRefused {  // The primary goes on, although it was asked.
  std::string reason;
};
struct HangUp {
  std::string reason;
  bool alarm = false;     // This belongs in the log.
  bool restarts = false;  // The node starts again with the data on its disk.
};
using StandbyAction =
    std::variant<PersistTerm, PersistOutdated, PersistInSync, CutTail, StartSnapshot, SnapshotRows,
                 SnapshotEnd, TakeOver, SwitchoverRefused, HangUp>;

class Standby {
 public:
  enum class Phase : std::uint8_t { absent, greeting, following, snapshot };

  // The State is what the store holds at `end`, its tables at `tables_at`.
  Standby(State& state, const Config& config, const Position& end, Lsn tables_at, Term term_seen);

  // ---- The link to the primary.
  // `hello` identifies this node. The fields that describe the log are filled in here,
  // unless it wants a snapshot: then they describe the log of a damaged store.
  [[nodiscard]] Hello connected(Hello hello, Instant now);
  void disconnected();
  void on_frame(Frame&& frame, Instant now);
  // Restarts the timeout. Call it for every frame, also for one that is not passed to take().
  void note_traffic(Instant now) { last_frame_at_ = now; }
  // Like the frame of that name, but received on another path. Frames still in transit on this link
  // are older and are ignored.
  void outdated();
  void tick(Instant now);
  [[nodiscard]] Instant next_due() const;

  // ---- Planned switchover.
  void ask_to_lead();  // Only of a primary that is followed.
  void decline(const std::string& reason);

  // ---- The store.
  void on_log_progress(Lsn written, Lsn flushed);
  void tables_written();
  // The store is damaged: at the next Ping of a primary this node leaves and asks for a full sync.
  void store_damaged() { damaged_ = true; }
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
  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] const Position& primary_end() const { return primary_end_; }
  // What is behind it is not in the primary's log, of the last Welcome to a snapshot.
  [[nodiscard]] Lsn snapshot_fork() const { return snapshot_fork_; }
  [[nodiscard]] Term term_seen() const { return term_seen_; }
  [[nodiscard]] Instant last_frame_at() const {
    return last_frame_at_;
  }  // The primary; zero: never.
  // The primary has said so, and may have gone on since if the link is lost.
  [[nodiscard]] bool in_sync() const { return in_sync_; }
  // The local data do not match the log, so this node must not lead.
  [[nodiscard]] bool differs() const { return wants_snapshot_; }
  // Without a primary it always does: it replaces a damaged peer only with records on its disk.
  [[nodiscard]] bool wants_flush() const {
    return replay_.wants_flush() || phase_ == Phase::greeting || phase_ == Phase::absent;
  }
  // Before a promotion, when the writer has finished: what is left to write to the tables, if
  // anything. Then tables_written().
  [[nodiscard]] std::optional<TableChanges> finish_tables();
  [[nodiscard]] Lsn tables_at() const { return tables_at_; }

 private:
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
  const bool acks_on_receipt_;  // The primary waits for less than a write.
  StandbyReplay replay_;
  Materialiser materialiser_;
  Lsn tables_at_;
  Phase phase_ = Phase::absent;
  Term term_seen_;
  Position primary_end_;
  Lsn snapshot_fork_ = 0;
  Instant last_frame_at_;
  Instant now_;
  Instant acks_paused_until_ = Instant::never();  // See take_frames().
  std::uint64_t ping_ = 0;                        // The last one of this link.
  bool in_sync_ = false;
  bool wants_snapshot_ = false;  // What it has is not what the log says.
  bool damaged_ = false;
  bool ack_pending_ = false;  // Something has come since the last Durable.
  std::vector<Frame> frames_;
  std::vector<StandbyAction> actions_;
};

}  // namespace tandemq
