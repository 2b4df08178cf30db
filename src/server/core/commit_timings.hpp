// CommitTimings: histograms of commit and fsync times for the metrics, and the running disk
// operations for DiskGuard. Owned by Runner; the core and writer threads update it, and any thread
// may read it. CommitTimer measures how long outputs wait for their commit; core thread.
#pragma once

#include "base/histogram.hpp"
#include "server/core/disk_operation.hpp"
#include "storage/journal/term.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace tandemq {

struct CommitTimings {
  CommitTimings();
  Histogram commit_ns;
  Histogram fsync_ns;
  Histogram group_records;    // Records per fsync.
  Histogram long_step_ns;     // CPU time of the long steps of the core thread.
  DiskOperation log_write;    // The running write or sync of the log.
  DiskOperation log_sync;     // The running periodic sync of the log.
  DiskOperation table_write;  // The running write of the tables.
};

// Returns the nanoseconds elapsed since `began`.
std::uint64_t ns_since(std::chrono::steady_clock::time_point began);

class CommitTimer {
 public:
  explicit CommitTimer(Histogram& commit_ns) : commit_ns_(commit_ns) {}

  // Starts timing the outputs that wait for the record at `lsn`. `lsn` must never decrease.
  void held(Lsn lsn);
  // Records the waiting times of all records before `first_held`.
  void released(Lsn first_held);
  [[nodiscard]] std::size_t pending() const { return held_.size(); }

 private:
  struct Held {
    Lsn lsn;
    std::chrono::steady_clock::time_point since;
  };

  Histogram& commit_ns_;
  std::deque<Held> held_;
};

}  // namespace tandemq
