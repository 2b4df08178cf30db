// Feed: the primary's side of replication. It sends the log to the standby (LogStream), ends a
// connection that is silent, and says how far the log is committed (CommitQuorum). It says what it
// needs; the shell (pair/log_sender) carries frames and reads log and tables.
// Never reads a log or a clock. Pure; core thread.
#pragma once

#include "base/time.hpp"
#include "config/replication_config.hpp"
#include "replication/commit_quorum.hpp"
#include "replication/comparison.hpp"
#include "replication/digest_parts.hpp"
#include "replication/feed_output.hpp"
#include "replication/log_stream.hpp"
#include "replication/recent_log.hpp"
#include "replication/standby_link.hpp"
#include "replication/switchover.hpp"
#include "session/state.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class Feed {
 public:
  using Phase = LogStream::Phase;

  // The log of this node ends at `end`, and all of it is committed; `term` is the one that begins.
  // `relaxed`: see CommitPoint. `seed`: of the numbers of snapshots.
  Feed(const State& state, const ReplicationConfig& config, Term term, const Position& end,
       bool relaxed, std::uint64_t seed);
  Feed& operator=(Feed&&) = delete;  // Its parts refer to each other: no copies, no moves.

  // Sets how much of the log stays in memory once the standby has confirmed it.
  void set_recent_bytes(std::uint64_t bytes) { recent_bytes_ = bytes; }

  // ---- This node's log. The State stands right behind the record.
  void append(const Record& record, Instant now);
  void local(Lsn written, Lsn flushed) { quorum_.local(written, flushed); }
  // While a write on this node's own disk is overdue, a switchover does not wait for that disk, and
  // the standby is not given up for its slow disk: this node could not continue alone.
  void set_disk_late(bool late, Instant now);
  // Before append(): what acknowledgements wait for.
  void await(const Awaited& awaited) { quorum_.await(awaited); }
  // This node stops leading. See CommitQuorum::stop_leading().
  void end() { quorum_.stop_leading(); }

  // ---- The connection of the standby. A new one replaces the last.
  void connected(const Hello& hello, Lsn first_lsn, Instant now);
  void receive(Frame&& frame, Instant now);
  void disconnected(Instant now);
  void on_response(FeedResponse&& response, Instant now);
  void tick(Instant now);
  [[nodiscard]] Instant next_due() const { return due_; }

  // ---- A comparison of the whole State, on request. The error says why there is none.
  Result<void> begin_comparison();
  // Sends the next part if the comparison wants one. The State stands at the end of the log.
  void send_comparison();
  [[nodiscard]] const Comparison& comparison() const { return comparison_; }

  // ---- A planned switchover. The error says why not now.
  Result<void> begin_switchover(Instant now);
  void offer_lead(std::string reach = {});         // Only when it is drained.
  void refuse_switchover(const std::string& why);  // After Switchover::take_request().
  [[nodiscard]] const Switchover& switchover() const { return switchover_; }
  [[nodiscard]] Switchover& switchover() { return switchover_; }
  [[nodiscard]] Switchover::Phase switchover_phase() const;

  // ---- What the shell carries out. See FeedOutput.
  [[nodiscard]] std::vector<Frame> take_frames() { return std::exchange(output_.frames, {}); }
  [[nodiscard]] std::vector<FeedRequest> take_requests() {
    return std::exchange(output_.requests, {});
  }
  [[nodiscard]] std::optional<std::string> take_hang_up() {
    return std::exchange(output_.hang_up, std::nullopt);
  }
  [[nodiscard]] std::vector<std::string> take_alarms() { return std::exchange(output_.alarms, {}); }
  // CommitQuorum::wanted_change() is durable.
  void confirm_change(Instant now);

  // ---- What follows from it.
  [[nodiscard]] const CommitQuorum& quorum() const { return quorum_; }
  [[nodiscard]] Lsn committed() const { return quorum_.committed(); }  // At the node's level.
  // The Hello of the standby, or of the last one if none is connected.
  [[nodiscard]] const Hello& standby_hello() const { return link_.hello(); }
  // A standby that commits need is too far behind: clients are to be slowed.
  [[nodiscard]] bool is_lagging() const;
  // The first record that is needed. The log is kept up to replication.log_keep_bytes plus an
  // allowance: the size of a snapshot, until the standby also has the log after it. Otherwise a
  // standby that gets a snapshot while clients write would need another one each time.
  [[nodiscard]] Lsn needed_from() const { return stream_.needed_from(); }
  [[nodiscard]] std::uint64_t log_allowance() const { return stream_.snapshot().log_allowance(); }
  // Another node has led in a newer term: this node must step down.
  [[nodiscard]] const std::optional<Term>& superseded_by() const { return superseded_by_; }

  struct Status {
    Phase phase = Phase::absent;
    CommitPoint::Phase commit = CommitPoint::Phase::solo;
    Durable standby;
    std::uint64_t lag_records = 0;
    std::uint64_t lag_bytes = 0;
    // The age of the oldest record that the standby has not acknowledged as the mode asks; of those
    // in memory.
    Milliseconds lag_time{};
    SnapshotBegin snapshot;  // Of Phase::snapshot.
    std::uint64_t snapshot_rows = 0;
    Milliseconds snapshot_time{};  // Since it began.
    Instant silent_since;          // Of a standby that is lost: it has not answered since.
    Instant last_frame_at;         // From a standby.
    bool follows = false;          // Of one that is connected: it follows, and has said so.
    Instant promised_at;           // It does not claim for heartbeat.timeout_ms from here on.
  };
  [[nodiscard]] Status status(Instant now) const;

 private:
  // Ends the connection.
  void hang_up(const std::string& why, Instant now);
  void lose(const std::string& why, Instant now);
  void set_due(Instant now);
  // The standby has neither sent anything nor stored what commits wait for.
  [[nodiscard]] Instant silent_since() const;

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
  std::optional<Term> superseded_by_;
  Instant lost_since_;  // Status::silent_since
  // Since when this node's own disk keeps up. Never: it is late now.
  Instant disk_prompt_since_;
  Instant due_ = Instant::never();
};

}  // namespace tandemq
