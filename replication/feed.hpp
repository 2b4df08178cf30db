// This directory copies the primary's log to its standby and to followers at other sites, and
// decides when a record is committed. Apart from the links and a few file helpers it is pure:
// classes return frames and requests, and their owners in src/server/pair (the "shell") do the I/O.
// The simulator can therefore run the same code against lost frames and crashes.
// docs/internals/replication-protocol.md specifies the protocol; failover/ decides which node
// leads.
//
// Feed is the primary's side. It sends the log to the standby (LogStream), closes a silent
// connection, and reports how far the log is committed (CommitQuorum). Its owner, LogSender,
// carries the frames and reads the log and the tables for it. It reads no clock. Core thread.
#pragma once

#include "base/time.hpp"
#include "config/replication_config.hpp"
#include "replication/commit_quorum.hpp"
#include "replication/comparison.hpp"
#include "replication/feed_output.hpp"
#include "replication/log_stream.hpp"
#include "replication/recent_log.hpp"
#include "replication/standby_link.hpp"
#include "replication/switchover.hpp"
#include "storage/state/state.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class Feed {
 public:
  using Phase = LogStream::Phase;

  // Starts `term` without a standby. This node's log ends at `end`, and all of it is committed.
  // `seed` is the number of the first snapshot. For `relaxed`, see CommitPoint.
  Feed(const State& state, const ReplicationConfig& config, Term term, const Position& end,
       bool relaxed, std::uint64_t seed);
  Feed& operator=(Feed&&) = delete;  // The members refer to each other: no copies, no moves.

  // Sets how much of the log stays in memory once the standby has confirmed it.
  void set_recent_bytes(std::uint64_t bytes) { recent_bytes_ = bytes; }

  // ---- This node's log.
  // Appends the next record, and sends it to the standby if possible. The State must include it,
  // and no later one.
  void append(const Record& record, Instant now);
  void local(Lsn written, Lsn flushed) { quorum_.local(written, flushed); }
  // Sets whether a write to this node's own disk is overdue. While it is, a switchover does not
  // wait for that disk, and a slow standby is not given up: this node could not continue alone.
  void set_disk_late(bool late, Instant now);
  // Sets the records that acknowledgements to clients are waiting for, at each commit level. Call
  // it before append().
  void await(const Awaited& awaited) {
    quorum_.await(awaited);
    stream_.request_flush();
  }
  // Sets whether the State has changes that cannot be sealed yet. A switchover waits for them.
  void set_record_open(bool open) { is_record_open_ = open; }
  // Stops committing further records before this node gives up the lead, unless it leads alone.
  void end() { quorum_.stop_leading(); }

  // ---- The standby's connection.
  // Starts to feed the standby that has sent `hello`, or queues a refusal. Replaces any previous
  // connection. `first_lsn` is the oldest record on disk.
  void connected(const Hello& hello, Lsn first_lsn, Instant now);
  void receive(Frame&& frame, Instant now);
  void disconnected(Instant now);
  // Sets whether the standby of this connection is about to exit. It then gets the log, but is not
  // admitted, so that no commit waits for it when it is gone.
  void set_standby_leaves(bool leaves) { standby_leaves_ = leaves; }
  [[nodiscard]] bool standby_leaves() const { return standby_leaves_; }
  // Admits the standby as soon as it has caught up, however often it was lost before.
  void end_hold_down() { quorum_.end_hold_down(); }
  // Passes on to the standby the records or snapshot rows that were read for a FeedRequest. A
  // failed read ends the connection, or starts a full sync.
  void on_response(FeedResponse&& response, Instant now);
  // Handles timeouts and sends pings. Call it at next_due().
  void tick(Instant now);
  [[nodiscard]] Instant next_due() const { return due_; }
  // Lets the pings share the wake-ups of other timers. See StandbyLink::align_pings().
  void align_pings(Instant origin) { link_.align_pings(origin); }

  // ---- A comparison of the whole State.
  // Starts to compare this node's State with the standby's. See Comparison::request().
  // Fails if no standby is connected and caught up.
  Result<void> begin_comparison(Instant now);
  void hold_comparison(Instant until) { comparison_.hold_result(until); }
  // Sends the standby the digest of the next part of the State, if a running comparison needs one.
  // The State must be at the end of the log.
  void send_comparison();
  [[nodiscard]] const Comparison& comparison() const { return comparison_; }

  // ---- A planned switchover.
  // Starts a switchover: new work waits while the standby gets the rest of the log, and answers a
  // ping. Fails if one is in progress or no standby is in sync.
  Result<void> begin_switchover(Instant now);
  // Offers the lead to the standby; `reach` is the reason, empty for an operator's request.
  // Requires the phase `drained`.
  void offer_lead(std::string reach = {});
  // Tells the standby, if it is connected, that its request for the lead is refused, and why.
  void refuse_switchover(const std::string& why);
  [[nodiscard]] const Switchover& switchover() const { return switchover_; }
  [[nodiscard]] Switchover& switchover() { return switchover_; }
  [[nodiscard]] Switchover::Phase switchover_phase() const;

  // ---- Output for the owner to execute; see FeedOutput.
  [[nodiscard]] std::vector<Frame> take_frames() { return std::exchange(output_.frames, {}); }
  [[nodiscard]] std::vector<FeedRequest> take_requests() {
    return std::exchange(output_.requests, {});
  }
  [[nodiscard]] std::optional<std::string> take_hang_up() {
    return std::exchange(output_.hang_up, std::nullopt);
  }
  [[nodiscard]] std::vector<std::string> take_alarms() { return std::exchange(output_.alarms, {}); }
  // Switches to committing alone or with the standby, as CommitQuorum::wanted_change() asks. Call
  // it once that is recorded in node.state.
  void confirm_change(Instant now);

  // ---- State.
  [[nodiscard]] const CommitQuorum& quorum() const { return quorum_; }
  // Returns the last record that is committed as replication.mode requires.
  [[nodiscard]] Lsn committed() const { return quorum_.committed(); }
  // Returns whether any record of this term acknowledges() something.
  [[nodiscard]] bool has_acknowledged() const { return has_acknowledged_; }
  // Covers the records at which the log of a standby in sync may end; see
  // server/pair/lost_tail.hpp.
  [[nodiscard]] const NextMessageIds& next_message_ids() const { return next_message_ids_; }
  // Returns the Hello of the current or most recent standby.
  [[nodiscard]] const Hello& standby_hello() const { return link_.hello(); }
  // Returns whether commits need a standby that is so far behind that clients must be slowed down.
  [[nodiscard]] bool is_lagging() const;
  // Returns the first record that the standby still needs. The log is kept for it up to
  // replication.log_keep_bytes plus log_allowance(): the size of a snapshot, until the standby also
  // has the log after it. Otherwise a standby that gets a snapshot while clients write would need
  // another one each time.
  [[nodiscard]] Lsn needed_from() const { return stream_.needed_from(); }
  [[nodiscard]] std::uint64_t log_allowance() const { return stream_.snapshot().log_allowance(); }
  // Returns the newer term that another node has seen, if any. This node must then step down.
  [[nodiscard]] const std::optional<Term>& superseded_by() const { return superseded_by_; }

  struct Status {
    Phase phase = Phase::absent;
    CommitPoint::Phase commit = CommitPoint::Phase::solo;
    Durable standby;
    std::uint64_t lag_records = 0;
    std::uint64_t lag_bytes = 0;
    // The age of the oldest record in memory that the standby has not acknowledged as the mode
    // requires.
    Milliseconds lag_time{};
    // How much longer a standby that has caught up must wait for its admission; see CommitQuorum.
    Milliseconds hold_down_left{};
    SnapshotBegin snapshot;  // Valid only in Phase::snapshot.
    std::uint64_t snapshot_rows = 0;
    Milliseconds snapshot_time{};  // The time since the snapshot began.
    Instant silent_since;          // The time since which the last lost standby had been silent.
    Instant last_frame_at;         // The time of the last frame from a standby.
    // The standby has confirmed that it follows, has asked for a full sync, or is exiting.
    bool follows = false;
    // The standby will not claim the lead for heartbeat.timeout_ms from this time.
    Instant promised_at;
  };
  [[nodiscard]] Status status(Instant now) const;

 private:
  // Ends the connection.
  void hang_up(const std::string& why, Instant now);
  void lose(const std::string& why, Instant now);
  [[nodiscard]] bool may_admit() const { return stream_.is_near() && !standby_leaves_; }
  void set_due(Instant now);
  // Returns since when the standby has sent nothing, or has kept commits waiting, whichever is
  // earlier.
  [[nodiscard]] Instant silent_since() const;

  const State& state_;
  const ReplicationConfig config_;
  const Term term_;
  RecentLog log_;
  std::uint64_t recent_bytes_ = UINT64_MAX;
  CommitQuorum quorum_;
  FeedOutput output_;
  LogStream stream_;
  StandbyLink link_;
  DigestParts digests_;
  Comparison comparison_;
  Switchover switchover_;
  NextMessageIds next_message_ids_;
  std::optional<Term> superseded_by_;
  bool standby_leaves_ = false;
  bool is_record_open_ = false;
  bool has_acknowledged_ = false;
  Instant lost_since_;  // Status::silent_since
  // The time of the last Ping that the standby answered before it had taken the awaited record.
  Instant busy_at_;
  // The time since which this node's own disk has kept up. Never: it is late now.
  Instant disk_prompt_since_;
  Instant due_ = Instant::never();
};

}  // namespace tandemq
