// LogStream: sends the log to the connected standby, or to a follower in its place. It finds where
// the standby's log diverges from ours, then sends the records after that point, or a snapshot if
// they are deleted or unreadable. Records come from memory, or the shell reads them from disk.
// Timeouts belong to the owner, and commits to CommitQuorum. Pure; owned by Feed or FollowerFeed,
// one thread.
#pragma once

#include "base/result.hpp"
#include "replication/commit_quorum.hpp"
#include "replication/feed_output.hpp"
#include "replication/recent_log.hpp"
#include "replication/snapshot_sender.hpp"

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
    probing,      // The standby's log is being compared with ours.
    snapshot,     // The standby gets a full sync of all tables.
    catching_up,  // The standby gets records from disk.
    streaming,    // The standby gets records from memory.
  };
  struct Parts {
    const TermHistory& terms;
    const RecentLog& log;  // No record after its end is sent.
    // Null for a follower. `log` then ends at the commit point, whose chain it does not know.
    const CommitQuorum* quorum;
    FeedOutput& output;
  };

  // Starts without a standby. `term` is the term in which this node leads, and `seed` the number of
  // the first snapshot.
  LogStream(Term term, std::uint64_t seed, std::uint64_t snapshot_bytes_per_s, const Parts& parts,
            const StreamProfile& profile = {});

  // ---- The connection.
  void begin(const Hello& hello, Lsn first_lsn, Instant now);
  void end(Instant now);
  // Records the standby's progress. Returns false, and changes nothing, if the progress is
  // impossible.
  [[nodiscard]] bool acknowledge(const Durable& durable);
  void acknowledge(const SnapshotTaken& taken) { snapshot_.acknowledge(taken); }
  // Passes on to the standby the records or snapshot rows that were read from disk, unless they
  // were for an earlier connection. After an error, the caller must close the connection.
  Result<void> on_response(FeedResponse&& response, Instant now);

  // Sends the standby further records until the window is full, and requests a disk read for
  // those that are not in memory.
  void send_records();
  // Sends an empty Records frame if an output now waits for the flush of a record that was sent
  // without that request. Requires a quorum.
  void request_flush();
  // Requests the next piece of the snapshot, if one may be sent now.
  void request_rows(Instant now);
  // Releases the snapshot and log kept for an absent standby, once their time is up.
  void expire(Instant now);
  // Returns when request_rows() or expire() is next due, or never.
  [[nodiscard]] Instant next_due(Instant now) const;

  // ---- Progress.
  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] bool sends_log() const {
    return phase_ == Phase::catching_up || phase_ == Phase::streaming;
  }
  [[nodiscard]] bool has_sent_all() const {
    return phase_ == Phase::streaming && next_ > log_.end().lsn;
  }
  // Returns whether the standby gets records and has acknowledged on this connection.
  [[nodiscard]] bool is_followed() const { return sends_log() && has_acknowledged_; }
  // Returns whether the standby has been sent everything and has received all but at most 1 MB.
  [[nodiscard]] bool is_near() const;
  [[nodiscard]] const Durable& acknowledged() const { return acknowledged_; }
  // Returns the size of the records that the standby has not received. Unsent records count only if
  // they are in memory.
  [[nodiscard]] std::uint64_t lag_bytes() const {
    return unreceived_bytes_ + log_.bytes_from(next_);
  }
  [[nodiscard]] const SnapshotSender& snapshot() const { return snapshot_; }
  // Returns the first record that the standby still needs, or UINT64_MAX if none is kept for it.
  [[nodiscard]] Lsn needed_from() const;

 private:
  struct Sent {
    Lsn last = 0;
    std::uint64_t bytes = 0;
  };

  [[nodiscard]] Lsn committed() const { return quorum_ ? quorum_->committed() : log_.end().lsn; }
  void compare_chain(ByteView record, Instant now);
  void stream_or_replace(bool is_same_log, Instant now);
  void begin_snapshot(Lsn fork, Instant now);
  void welcome(Welcome::Method method, Lsn lsn);
  Result<void> receive_piece(LogPiece&& piece, Instant now);
  void send(std::vector<RecordBytes>&& records);
  void request(FeedRequest::What what);
  void forget_requests();

  const Term term_;
  const StreamProfile profile_;
  const TermHistory& terms_;
  const RecentLog& log_;
  const CommitQuorum* const quorum_;
  FeedOutput& output_;
  Phase phase_ = Phase::absent;

  std::uint64_t link_ = 0;   // The number of the connection.
  bool is_reading_ = false;  // A read request is outstanding.
  std::uint64_t chain_ = 0;  // The chain at the end of the standby's log when it connected.
  // The part of a snapshot that the standby already has.
  std::optional<SnapshotProgress> progress_;
  Lsn next_ = 0;           // The next record to send.
  std::deque<Sent> sent_;  // The frames that the standby has not received yet.
  std::uint64_t unreceived_bytes_ = 0;
  Durable acknowledged_;
  bool has_acknowledged_ = false;
  bool has_requested_flush_ = false;  // The flag of the last Records frame.
  SnapshotSender snapshot_;
  Lsn resumes_at_ = UINT64_MAX;  // The first record that the absent standby had not received.
  Lsn unreadable_at_ = 0;        // A standby that needs this record gets a snapshot. 0: none.
};

}  // namespace tandemq
