// Committer: the only thread that writes the write-ahead log. It writes all pending records in
// order, syncs once for all of them (group commit), and reports its progress, after which the core
// releases the waiting outputs. A sync that nothing waits for runs on a second thread, so that it
// delays no write. The tables have a third. Owned by Runner or LogReceiver. The core thread calls
// the methods; the callbacks run on the Committer's threads.
#pragma once

#include "base/mailbox.hpp"
#include "base/os/semaphore.hpp"
#include "base/os/worker_thread.hpp"
#include "base/time.hpp"
#include "server/core/commit_timings.hpp"
#include "server/core/disk_operation.hpp"
#include "storage/journal/record.hpp"
#include "storage/state/tables.hpp"
#include "storage/store/store.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

namespace tandemq {

struct Config;

class Committer {
 public:
  struct Callbacks {
    // Reports the last record that is written to the kernel, and the last that is synced.
    std::function<void(Lsn written, Lsn flushed)> progress;
    // Reports a finished write_tables(), on the tables' thread.
    std::function<void()> tables_written;
    // Returns the first record that the log must keep for the archive. Optional.
    std::function<Lsn()> archived = nullptr;
    // Returns the first record that a standby still needs. It is kept as far as
    // replication.log_keep_bytes plus `allowance` permit.
    std::function<Lsn()> followed = nullptr;
    // Returns extra bytes of log to keep (see Feed). Called after `followed`.
    std::function<std::uint64_t()> allowance = nullptr;
    CommitTimings* timings = nullptr;  // Null if no metrics are wanted.
  };

  Committer(Store& store, const Config& config, Callbacks callbacks);
  ~Committer();  // Calls stop().
  Committer(const Committer&) = delete;
  Committer& operator=(const Committer&) = delete;

  // Queues the record for writing to the log. `flush` sets whether each batch is synced at once
  // from now on, as set_flush() does.
  void append(Record&& record, bool flush);
  // Queues changes for writing to the tables. The log must be committed up to their position.
  void write_tables(TableChanges&& changes);
  // Sets whether each batch is synced at once, because something waits for the disk. Otherwise a
  // batch is synced within 100 ms with a peer, within a second with store.sync = commit, or at the
  // interval in store.sync.
  void set_flush(bool each_batch);
  // Asks the store to free disk space, in the background.
  void reclaim();
  // Writes and syncs the pending records, and ends the threads.
  void stop();

  // Returns the bytes queued but not yet written. Above a limit, Runner stops reading from clients.
  [[nodiscard]] std::uint64_t backlog_bytes() const { return backlog_bytes_.load(); }

 private:
  struct Trim {};
  struct Stop {};
  using Work = std::variant<Record, Trim, Stop>;

  void run();
  void drain();
  void note_written(bool sync_follows);
  void trim();
  void run_syncer();
  void sync(DiskOperation& operation);

  Store& store_;
  const std::optional<Milliseconds> sync_interval_;  // Unset if there is no periodic sync.
  const std::uint64_t log_keep_bytes_;
  const std::uint64_t log_bytes_followed_max_;
  Callbacks callbacks_;
  CommitTimings unreported_;  // Used without Callbacks::timings.
  CommitTimings& timings_;
  std::atomic<std::uint64_t> backlog_bytes_{0};
  std::atomic<bool> flushes_{false};

  // Only the writer thread uses these.
  std::vector<Work> drained_;  // Kept for its capacity.
  std::vector<Record> pending_;
  bool stopping_ = false;

  std::mutex mutex_;  // Guards this group, and keeps the calls of `progress` in order.
  Lsn appended_;
  Lsn flushed_;
  std::size_t unsynced_ = 0;  // Records that were written since the last sync began.
  std::optional<std::chrono::steady_clock::time_point> sync_at_;  // When to sync them.
  bool syncer_is_idle_ = false;  // The sync thread waits without a deadline.
  bool syncer_stops_ = false;
  std::condition_variable syncer_wake_;

  // A plain semaphore wakes the writer faster than an Asio event loop would.
  Semaphore wake_;
  Mailbox<Work> work_;
  WorkerThread tables_;  // Writes the store's tables, so that no commit waits for them.
  std::thread writer_;
  std::thread syncer_;
};

}  // namespace tandemq
