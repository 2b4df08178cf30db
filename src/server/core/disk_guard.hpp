// DiskGuard: watches the disk of data.dir from its own thread, so that the core thread never waits
// for the result. Owned by Node; the methods and callbacks run on the core thread.
//
// Free space: RocksDB ends the process when the disk is full, so new messages are refused below
// store.low_bytes. Essential records still grow the log, so a reserve file can be released as a
// last resort.
//
// Stalls: the guard measures how long the current write to the log or the tables has taken. It also
// writes to data.dir/probe, to notice a stall while no client writes. Time in which the process did
// not run is not counted.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/os/worker_thread.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "config/store_config.hpp"
#include "server/core/commit_timings.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

struct Config;

// Returns the bytes available to this process on the disk of `directory`, or 0 on an error.
std::uint64_t free_disk_bytes(const std::string& directory);

// Fails if less than store.min_free_bytes is free.
Result<void> check_disk_floor(const Config& config);

class DiskGuard {
 public:
  using Job = std::function<void()>;
  struct Callbacks {
    std::function<void(bool)> low;      // Space has become low, or has recovered.
    std::function<void()> reclaim;      // Called periodically while space is low.
    std::function<void(bool)> stalled;  // is_stalled() has changed.
    std::function<void()> proved;       // proved_at() has changed.
    // Returns the content of data.dir/probe, always of one size. Called five times a second.
    std::function<std::string()> mark{};
  };

  DiskGuard(asio::io_context& io, const Config& config, const CommitTimings& writes,
            Callbacks callbacks);
  ~DiskGuard();  // Waits for the queued jobs.

  // Checks the free space once, synchronously, and starts the thread.
  void start();
  // Runs `job` on the guard's thread, after the earlier ones. Only after start().
  void run(Job job);
  // Tests that the disk works by writing and syncing data.dir/probe in the background, retrying on
  // failure. On success, proved_at() becomes `now`.
  void prove(Instant now);
  // Makes the next routine check sync data.dir/probe, which otherwise happens every five seconds.
  void sync_soon() { next_sync_poll_ = 0; }

  [[nodiscard]] bool is_low() const { return low_; }
  // Returns whether a standby must stop replicating. That happens well below store.low_bytes,
  // because equal disks fill together, and only the primary's log can empty the standby's queues
  // again.
  [[nodiscard]] bool is_too_low_to_replicate() const {
    return low_ && free_bytes_ < (config_.low_bytes + config_.min_free_bytes) / 2;
  }
  [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }  // As of the last check.
  // Returns the argument of the last prove() that succeeded, or zero.
  [[nodiscard]] Instant proved_at() const { return proved_at_; }
  // Returns true if a disk operation has been running for 500 ms or more. The core thread must not
  // touch the disk then.
  [[nodiscard]] bool is_late() const;
  // Returns true if a disk operation has been running for replication.timeout_ms or one second,
  // whichever is longer.
  [[nodiscard]] bool is_stalled() const { return stalled_for() > 0ms; }
  // Returns how long the stalled disk operation has been running, or 0 if the disk is not stalled.
  [[nodiscard]] Milliseconds stalled_for() const;

 private:
  struct Wait {
    void poll(std::uint64_t running);  // See DiskOperation::running().

    std::uint64_t operation = 0;
    Milliseconds length{};
  };

  void poll();
  void check(bool syncs);
  void check_quietly();
  void check_soon();
  [[nodiscard]] std::string current_mark() const;
  void set_free_bytes(std::uint64_t bytes);
  [[nodiscard]] Milliseconds waited() const;
  // The guard's thread calls these two.
  [[nodiscard]] std::uint64_t check_space() const;
  [[nodiscard]] bool write_probe(const std::string& mark, bool syncs);

  asio::io_context& io_;
  const std::string directory_;
  const StoreConfig config_;
  const Milliseconds stall_limit_;
  const CommitTimings& writes_;
  const Callbacks callbacks_;
  asio::steady_timer timer_;
  asio::steady_timer burst_timer_;
  std::uint64_t polls_ = 0;
  std::uint64_t next_sync_poll_ = 0;
  std::uint64_t low_checks_ = 0;
  bool low_ = false;
  bool is_checking_ = false;   // A check() is queued or running.
  bool probe_failed_ = false;  // The last probe ended with an I/O error.
  bool stalled_ = false;       // As last reported.
  Instant proof_wanted_at_;
  Instant proved_at_;
  Wait log_, sync_, tables_, job_, failure_;

  // Both threads write these two; see check_quietly().
  std::atomic<std::uint64_t> free_bytes_{0};
  std::atomic<bool> is_checking_quietly_{false};

  Descriptor probe_;  // Only the guard's thread uses it.
  DiskOperation running_job_;
  WorkerThread worker_;
};

}  // namespace tandemq
