// Committer: the only thread that writes the log. It writes all pending records in order, syncs
// once for all of them (group commit), and reports the committed position. The core then releases
// the outputs that waited. A sync that nothing waits for is left to a second thread, so that it
// holds up no write. The tables have their own thread too.
// Owned by Runner or LogReceiver. The core thread calls the methods. The callbacks run on these
// threads.
#pragma once

#include "base/mailbox.hpp"
#include "base/time.hpp"
#include "core/commit_timings.hpp"
#include "core/table_writer.hpp"
#include "journal/record.hpp"
#include "os/semaphore.hpp"
#include "store/store.hpp"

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
    // Every record up to these is with the operating system, and on the disk.
    std::function<void(Lsn written, Lsn flushed)> progress;
    std::function<void()> tables_written;  // The changes are in the store; the tables' thread.
    // The log must keep this record and all later ones. Optional.
    std::function<Lsn()> archived = nullptr;
    // The same for a standby, as far as replication.log_keep_bytes and its allowance (see Feed)
    // allow.
    std::function<Lsn()> followed = nullptr;
    std::function<std::uint64_t()> allowance = nullptr;  // Never older than what `followed` said.
    CommitTimings* timings = nullptr;                    // Null: not reported.
  };

  Committer(Store& store, const Config& config, Callbacks callbacks);
  ~Committer();  // As stop().
  Committer(const Committer&) = delete;
  Committer& operator=(const Committer&) = delete;

  // `flush`: see set_flush().
  void append(Record&& record, bool flush);
  // The log is committed up to where the tables stand with them.
  void write_tables(TableChanges&& changes) { tables_.write(std::move(changes)); }
  // Whether something waits for the disk, so that each batch is synced at once. If not, a batch is
  // synced within 100 ms with a peer, within a second with store.sync = commit, or as that says.
  void set_flush(bool each_batch);
  void reclaim() { tables_.reclaim(); }
  // Writes and syncs the pending records, and ends the threads.
  void stop();

  // Bytes submitted but not yet written. Above a limit, the core stops taking events.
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
  const std::optional<Milliseconds> sync_interval_;  // Unset: never.
  const std::uint64_t log_keep_bytes_;
  const std::uint64_t log_bytes_followed_max_;
  Callbacks callbacks_;
  CommitTimings unreported_;  // Used without Callbacks::timings.
  CommitTimings& timings_;
  std::atomic<std::uint64_t> backlog_bytes_{0};
  std::atomic<bool> flushes_{false};

  // The writer thread's.
  std::vector<Work> drained_;  // Kept for its capacity.
  std::vector<Record> pending_;
  bool stopping_ = false;

  std::mutex mutex_;  // Guards this group, and keeps the calls of `progress` in order.
  Lsn appended_;
  Lsn flushed_;
  std::size_t unsynced_ = 0;  // Records that were written since the last sync began.
  std::optional<std::chrono::steady_clock::time_point> sync_at_;  // Their deadline.
  bool syncer_is_idle_ = false;                                   // It waits without a deadline.
  bool syncer_stops_ = false;
  std::condition_variable syncer_wake_;

  // Not a loop of Asio: a thread that only waits for work wakes up faster without one.
  Semaphore wake_;
  Mailbox<Work> work_;
  TableWriter tables_;
  std::thread writer_;
  std::thread syncer_;
};

}  // namespace tandemq
