// SnapshotSender: a full sync of the standby: which snapshot it gets, how much of that was sent,
// and when the next rows may follow (replication.full_sync_bytes_per_s). After the connection was
// lost, the snapshot is held for a minute so that the sync can go on, and the log behind it for
// ten. Pure; owned by LogStream, core thread.
#pragma once

#include "replication/feed_output.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace tandemq {

class SnapshotSender {
 public:
  struct Sent {
    SnapshotBegin snapshot;
    std::uint64_t rows = 0;   // With those that an earlier connection has brought.
    std::uint64_t bytes = 0;  // Of this connection.
    Instant began_at;
  };

  // `number`: of the first snapshot; the next ones count up.
  SnapshotSender(std::uint64_t number, std::uint64_t bytes_per_s);

  // Begins a snapshot, or goes on if `progress` is of the one that is held.
  [[nodiscard]] OpenSnapshot begin(const std::optional<SnapshotProgress>& progress, Instant now);
  void opened(const SnapshotBegin& begin, std::uint64_t rows_before);
  // At most 16 pieces are under way. None: not now.
  [[nodiscard]] std::optional<ReadSnapshot> next_request(Instant now) const;
  [[nodiscard]] Instant next_rows_at() const { return next_rows_at_; }
  void sent(const SnapshotRows& rows, Instant now);
  void sent_all() { sent_all_ = true; }
  void acknowledge(const SnapshotTaken& taken);

  // The standby needs no snapshot any more. True: the shell is to drop the one that it holds.
  [[nodiscard]] bool release();
  // It has the log behind the snapshot, too.
  void caught_up() { log_allowance_ = 0; }
  void disconnected(Instant now) { disconnected_at_ = now; }
  // While no standby is connected. True: the shell is to drop the snapshot.
  [[nodiscard]] bool expire(Instant now);
  [[nodiscard]] Instant expires_at() const;

  [[nodiscard]] const Sent& progress() const { return sent_; }
  // The log behind the snapshot is kept, also while no standby is connected.
  [[nodiscard]] bool keeps_log() const { return is_open_ || sent_all_; }
  [[nodiscard]] Lsn log_needed_from() const { return sent_.snapshot.at.lsn + 1; }
  // See Feed::log_allowance().
  [[nodiscard]] std::uint64_t log_allowance() const { return log_allowance_; }

 private:
  const std::uint64_t bytes_per_s_;  // 0: no limit.
  std::uint64_t next_number_;
  Sent sent_;
  std::deque<std::uint64_t> pieces_;  // Rows up to the end of each piece that is under way.
  Instant next_rows_at_;
  bool is_open_ = false;  // The shell holds a snapshot, or is about to.
  bool sent_all_ = false;
  std::uint64_t log_allowance_ = 0;
  Instant disconnected_at_;
};

}  // namespace tandemq
