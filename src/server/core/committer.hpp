// Committer: the only writer of the write-ahead log. Its writer thread writes all pending records
// in order, syncs once for all of them (group commit), and reports its progress, after which the
// core releases the waiting outputs. A sync that nothing waits for runs on a second thread, so that
// it delays no write. The tables have a third. Waking the writer thread costs more CPU than a
// small write, so an idle core thread writes a small batch itself, and also syncs it if the disk is
// fast.
// Owned by Runner or LogReceiver. The core thread calls the methods; the callbacks run on any
// thread.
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
#include <vector>

namespace tandemq {

struct Config;
class SpareThread;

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
  // from now on, as set_flush() does. The record may wait for wake_writer() or write_directly().
  void append(Record&& record, bool flush);
  // Returns whether records wait for wake_writer() or write_directly().
  [[nodiscard]] bool has_new_records() const { return has_new_records_; }
  // Returns whether they will be synced at once.
  [[nodiscard]] bool flushes() const { return flushes_; }
  // Lets the writer thread write the new records.
  void wake_writer();
  // Writes the new records on this thread, with a sync if one is wanted, or calls wake_writer() if
  // that is likely to be slow. If the disk hangs, `spare` runs the core meanwhile, and may even
  // destroy this object.
  void write_directly(SpareThread& spare);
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
  [[nodiscard]] bool is_batch_large() const;
  void run();
  void write_batch(bool flushes);
  void write_pending(bool sync_follows);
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
  std::atomic<bool> trims_{false};  // The writer thread is asked to trim the log.
  std::atomic<bool> stops_{false};
  bool has_new_records_ = false;  // Only the core thread uses it.

  std::mutex writing_;  // Held by the thread that changes the log; guards this group.
  std::vector<Record> pending_;
  // The core thread leaves the writes, or those with a sync, to the writer thread until then.
  std::chrono::steady_clock::time_point writes_slow_until_;
  std::chrono::steady_clock::time_point syncs_slow_until_;
  bool was_sync_slow_ = false;  // The last batch with a sync took longer than a time slice.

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
  Mailbox<Record> records_;
  WorkerThread tables_;  // Writes the store's tables, so that no commit waits for them.
  std::thread writer_;
  std::thread syncer_;
};

}  // namespace tandemq
