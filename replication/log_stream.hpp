// LogStream: sends the log to the standby that is connected. It finds out where the standby's log
// parts from ours, then sends the records behind that, or a snapshot if those are deleted or
// unreadable. Records come from memory, or the shell reads them from the disk; about 8 MB are under
// way at the most. Knows no time-outs, and not whether commits need the standby: see Feed and
// CommitQuorum. Pure; owned by Feed, core thread.
#pragma once

#include "base/result.hpp"
#include "replication/commit_quorum.hpp"
#include "replication/feed_output.hpp"
#include "replication/recent_log.hpp"
#include "replication/snapshot_sender.hpp"
#include "session/state.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class LogStream {
 public:
  enum class Phase : std::uint8_t {
    absent,       // No standby is connected.
    probing,      // Its log is compared with ours.
    snapshot,     // A full sync: it gets all tables.
    catching_up,  // It gets records from the disk.
    streaming,    // It gets records from memory.
  };
  struct Parts {
    const RecentLog& log;
    const CommitQuorum& quorum;
    FeedOutput& output;
  };

  // `term`: this node leads in it. `seed`: the number of the first snapshot.
  LogStream(const State& state, Term term, std::uint64_t seed, std::uint64_t snapshot_bytes_per_s,
            const Parts& parts);

  // ---- The connection.
  void begin(const Hello& hello, Lsn first_lsn, Instant now);
  void end(Instant now);
  // False: it cannot be true, and nothing has changed.
  [[nodiscard]] bool acknowledge(const Durable& durable);
  void acknowledge(const SnapshotTaken& taken) { snapshot_.acknowledge(taken); }
  // Of an earlier connection: ignored. The error ends the connection.
  Result<void> on_response(FeedResponse&& response, Instant now);

  // What may be sent now, and what has to be read for that.
  void send_records();
  void request_rows(Instant now);
  // While no standby is connected: lets go what is kept for its return.
  void expire(Instant now);
  // Of request_rows() or expire().
  [[nodiscard]] Instant next_due(Instant now) const;

  // ---- How far it has come.
  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] bool sends_log() const {
    return phase_ == Phase::catching_up || phase_ == Phase::streaming;
  }
  [[nodiscard]] bool has_sent_all() const {
    return phase_ == Phase::streaming && next_ > log_.end().lsn;
  }
  // It follows, and has said so on this connection.
  [[nodiscard]] bool is_followed() const { return sends_log() && has_acknowledged_; }
  [[nodiscard]] bool is_near() const;
  [[nodiscard]] const Durable& acknowledged() const { return acknowledged_; }
  // What is not received, as far as it is in memory.
  [[nodiscard]] std::uint64_t lag_bytes() const {
    return unreceived_bytes_ + log_.bytes_from(next_);
  }
  [[nodiscard]] const SnapshotSender& snapshot() const { return snapshot_; }
  [[nodiscard]] Lsn needed_from() const;  // See Feed::needed_from().

 private:
  struct Sent {
    Lsn last = 0;
    std::uint64_t bytes = 0;
  };

  void compare_chain(ByteView next_record, Instant now);
  void stream_or_replace(bool is_same_log, Instant now);
  void begin_snapshot(Lsn fork, Instant now);
  void welcome(Welcome::Method method, Lsn lsn);
  Result<void> receive_piece(LogPiece&& piece, Instant now);
  void send(std::vector<SharedText>&& records);
  void request(FeedRequest::What what);
  void forget_requests();

  const State& state_;
  const Term term_;
  const RecentLog& log_;
  const CommitQuorum& quorum_;
  FeedOutput& output_;
  Phase phase_ = Phase::absent;

  std::uint64_t link_ = 0;                    // The number of the connection.
  bool is_reading_ = false;                   // A request is under way.
  std::uint64_t chain_ = 0;                   // At the end of the standby's log when it connected.
  std::optional<SnapshotProgress> progress_;  // The standby has so much of a snapshot.
  Lsn next_ = 0;                              // The next record to send.
  std::deque<Sent> sent_;                     // And not received, frame by frame.
  std::uint64_t unreceived_bytes_ = 0;
  Durable acknowledged_;
  bool has_acknowledged_ = false;
  SnapshotSender snapshot_;
  Lsn resumes_at_ = UINT64_MAX;  // What a standby that is away had not received.
  Lsn unreadable_at_ = 0;        // A standby that needs this record gets a snapshot. 0: none.
};

}  // namespace tandemq
