// SnapshotSender: tracks and paces a full sync of a standby or follower: which snapshot it gets,
// how much has been sent, and when the next rows may follow (replication.full_sync_bytes_per_s).
// After a lost connection, the snapshot is kept for a while so that the sync can resume, and the
// log after it for ten minutes. Pure; owned by LogStream, one thread.
#pragma once

#include "replication/feed_output.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace tandemq {

// The differences between sending to a standby, which are the defaults, and to a follower.
struct StreamProfile {
  const char* receiver = "standby";                  // The receiver's name in alarms.
  std::uint64_t window_bytes = 8U << 20U;            // The limit of record bytes in flight.
  std::uint64_t piece_bytes = 1U << 20U;             // The approximate size of a Records frame.
  std::uint64_t snapshot_piece_bytes = 256U << 10U;  // The same for a SnapshotRows frame.
  Milliseconds snapshot_held = 60s;  // The time that a snapshot outlives its connection.
};

class SnapshotSender {
 public:
  struct Sent {
    SnapshotBegin snapshot;
    std::uint64_t rows = 0;   // Includes the rows sent on earlier connections.
    std::uint64_t bytes = 0;  // Counts only this connection.
    Instant began_at;
  };

  // Limits full syncs to `bytes_per_s` (0: no limit). `number` is the number of the first snapshot;
  // later ones count up from it.
  SnapshotSender(std::uint64_t number, std::uint64_t bytes_per_s,
                 const StreamProfile& profile = {});

  // Starts a full sync. Returns the request that resumes the open snapshot if the standby's
  // `progress` refers to it, and otherwise one that opens a new snapshot.
  [[nodiscard]] OpenSnapshot begin(const std::optional<SnapshotProgress>& progress, Instant now);
  void opened(const SnapshotBegin& begin, std::uint64_t rows_before);
  // Returns the request for the next piece. Returns nothing if all is sent, 4 MB are in
  // flight, or the rate limit applies.
  [[nodiscard]] std::optional<ReadSnapshot> next_request(Instant now) const;
  [[nodiscard]] Instant next_rows_at() const { return next_rows_at_; }
  void sent(const SnapshotRows& rows, Instant now);
  void sent_all() { sent_all_ = true; }
  void acknowledge(const SnapshotTaken& taken);

  // Ends the full sync. Returns true if a snapshot is still open; the caller must then request
  // DropSnapshot.
  [[nodiscard]] bool release();
  // Records that the standby has also been sent the log after the snapshot, so that no extra log is
  // kept for it.
  void caught_up() { log_allowance_ = 0; }
  void disconnected(Instant now);
  // Gives up the snapshot and later the log after it, once the standby has been away too long.
  // Returns true if the caller must now request DropSnapshot.
  [[nodiscard]] bool expire(Instant now);
  [[nodiscard]] Instant expires_at() const;

  [[nodiscard]] const Sent& progress() const { return sent_; }
  // Returns whether the log after the snapshot must be kept, even while no standby is connected.
  [[nodiscard]] bool keeps_log() const { return is_open_ || sent_all_; }
  [[nodiscard]] Lsn log_needed_from() const { return sent_.snapshot.at.lsn + 1; }
  // Returns how many bytes of log beyond replication.log_keep_bytes are kept during a full sync.
  [[nodiscard]] std::uint64_t log_allowance() const { return log_allowance_; }

 private:
  const std::uint64_t bytes_per_s_;  // 0: no limit.
  const StreamProfile profile_;
  std::uint64_t next_number_;
  Sent sent_;
  // The cumulative row count at the end of each piece in flight.
  std::deque<std::uint64_t> pieces_;
  Instant next_rows_at_;
  bool is_open_ = false;  // The shell holds a snapshot, or is about to.
  bool sent_all_ = false;
  std::uint64_t log_allowance_ = 0;
  Instant disconnected_at_;
};

}  // namespace tandemq
