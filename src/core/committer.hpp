// Committer: the only thread that writes the log. It writes all pending records in order, syncs
// once for all of them (group commit), and reports the committed position. The core then releases
// the outputs that waited. The tables have their own thread.
// Owned by Runner or LogReceiver. The core thread calls the methods. The callbacks run on the
// writer thread.
#pragma once

#include "base/mailbox.hpp"
#include "config/sync_policy.hpp"
#include "core/commit_timings.hpp"
#include "core/semaphore.hpp"
#include "core/table_writer.hpp"
#include "journal/record.hpp"
#include "store/store.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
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
    // The same for a standby, as far as replication.log_bytes_max and its allowance (see Feed)
    // allow.
    std::function<Lsn()> followed = nullptr;
    std::function<std::uint64_t()> allowance = nullptr;  // Never older than what `followed` said.
    CommitTimings* timings = nullptr;                    // Null: not reported.
  };

  Committer(Store& store, const Config& config, Callbacks callbacks);
  ~Committer();  // As stop().
  Committer(const Committer&) = delete;
  Committer& operator=(const Committer&) = delete;

  void append(Record&& record);
  // The log is committed up to where the tables stand with them.
  void write_tables(TableChanges&& changes) { tables_.write(std::move(changes)); }
  // Whether each batch is forced to the disk, whatever store.sync says. If not: as it says, or with
  // a peer, ten times a second.
  void set_flush(bool each_batch);
  void reclaim() { tables_.reclaim(); }
  // Writes and syncs the pending records, and ends the threads.
  void stop();

  // Bytes submitted but not yet committed. Above a limit, the core stops taking events.
  [[nodiscard]] std::uint64_t backlog_bytes() const { return backlog_bytes_.load(); }

 private:
  struct Trim {};
  struct SetFlush {
    bool each_batch = false;
  };
  struct Stop {};
  using Work = std::variant<Record, Trim, SetFlush, Stop>;

  void run();
  void await_work();
  void drain();
  void take(Work& work);
  void append_pending();
  void sync();
  void tell();
  void trim();

  Store& store_;
  const SyncPolicy relaxed_;
  SyncPolicy policy_;
  const std::uint64_t log_bytes_max_;
  const std::uint64_t log_bytes_followed_max_;
  Callbacks callbacks_;
  DiskOperation unwatched_log_;  // Used without Callbacks::timings, like the next one.
  DiskOperation unwatched_tables_;
  DiskOperation& log_write_;
  std::atomic<std::uint64_t> backlog_bytes_{0};

  // The writer thread's.
  std::vector<Work> drained_;  // Kept for its capacity.
  std::vector<Record> pending_;
  std::size_t unforced_ = 0;  // Records that were written since the last sync.
  Lsn appended_;
  Lsn flushed_;
  bool trims_ = false;
  std::optional<std::chrono::steady_clock::time_point> sync_at_;  // Of interval: the next sync.
  bool stopping_ = false;

  // Not a loop of Asio: a thread that only waits for work wakes up faster without one.
  Semaphore wake_;
  Mailbox<Work> work_;
  TableWriter tables_;
  std::thread thread_;
};

}  // namespace tandemq
