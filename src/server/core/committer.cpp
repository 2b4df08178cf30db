#include "server/core/committer.hpp"

#include "base/ensure.hpp"
#include "base/os/thread_name.hpp"
#include "config/config.hpp"
#include "config/sync_policy.hpp"
#include "server/core/spare_thread.hpp"
#include "server/core/time_slice.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kPairInterval = 100ms;
constexpr Milliseconds kUnawaitedInterval = 1s;  // With store.sync = commit.
// More bytes go to the writer thread, so that the core can prepare the next batch meanwhile.
constexpr std::uint64_t kDirectBytesMax = 512U << 10U;
constexpr std::uint64_t kDirectSyncBytesMax = 16U << 10U;
// Writes that take longer than a time slice may have a twentieth of the core's time, and syncs a
// fifth. Each may take 10 ms at once, because the scheduler alone can cause such a delay.
constexpr int kSlowWriteFactor = 20;
constexpr int kSyncFactor = 5;
constexpr Milliseconds kWaitCredit = 10ms;
constexpr Milliseconds kWaitDebtMax = 10s;

// Charges the time since `began` to a token bucket, which is empty until `until`.
void charge_wait(std::chrono::steady_clock::time_point& until,
                 std::chrono::steady_clock::time_point began, int factor) {
  const auto now = std::chrono::steady_clock::now();
  until = std::max(until, began - factor * kWaitCredit) + factor * (now - began);
  until = std::min(until, now + kWaitDebtMax);
}

std::optional<Milliseconds> sync_interval_of(const Config& config) {
  if (has_remote_node(config)) return kPairInterval;
  const auto policy = parse_sync_policy(config.store.sync);
  ENSURE(policy, "the settings were checked");
  if (policy->mode == SyncPolicy::Mode::never) return std::nullopt;
  if (policy->mode == SyncPolicy::Mode::commit) return kUnawaitedInterval;
  return policy->interval;
}

}  // namespace

Committer::Committer(Store& store, const Config& config, Callbacks callbacks)
    : store_(store),
      sync_interval_(sync_interval_of(config)),
      log_keep_bytes_(config.store.log_keep_bytes),
      log_bytes_followed_max_(config.replication.log_keep_bytes),
      callbacks_(std::move(callbacks)),
      timings_(callbacks_.timings != nullptr ? *callbacks_.timings : unreported_),
      appended_(store.last_lsn()),
      flushed_(appended_),
      records_(kUnbounded, [this] { has_new_records_ = true; }),
      writer_([this] {
        name_thread("log-writer");
        run();
      }),
      syncer_([this] {
        name_thread("log-sync");
        run_syncer();
      }) {
  tables_.start("tables");
}

Committer::~Committer() {
  stop();
}

void Committer::append(Record&& record, bool flush) {
  backlog_bytes_ += record.bytes.size();
  flushes_ = flush;
  records_.put(std::move(record));
  if (is_batch_large()) wake_writer();
}

bool Committer::is_batch_large() const {
  return backlog_bytes_ > (flushes_ ? kDirectSyncBytesMax : kDirectBytesMax);
}

void Committer::wake_writer() {
  if (std::exchange(has_new_records_, false)) wake_.release();
}

void Committer::write_directly(SpareThread& spare) {
  std::unique_lock writing(writing_, std::try_to_lock);
  if (!writing) return wake_writer();
  const auto now = std::chrono::steady_clock::now();
  if (is_batch_large() || store_.append_syncs() || now < writes_slow_until_ ||
      (flushes_ && (was_sync_slow_ || now < syncs_slow_until_))) {
    writing.unlock();
    return wake_writer();
  }
  has_new_records_ = false;
  records_.drain(pending_);
  spare.cover([this, &writing, flushes = flushes_.load()]() noexcept {
    write_batch(flushes);
    writing.unlock();  // The spare thread may be waiting in stop().
  });
}

void Committer::write_tables(TableChanges&& changes) {
  tables_.post([this, round = std::move(changes)] {
    const DiskOperation::Scope watched(timings_.table_write);
    store_.write_tables(round);
    trims_ = true;
    wake_.release();
    callbacks_.tables_written();
  });
}

void Committer::reclaim() {
  tables_.post([this] {
    const DiskOperation::Scope watched(timings_.table_write);
    store_.reclaim();
  });
}

void Committer::set_flush(bool each_batch) {
  if (flushes_ == each_batch) return;
  flushes_ = each_batch;
  if (each_batch && !has_new_records_) wake_.release();  // Otherwise the sync follows their write.
}

void Committer::stop() {
  if (!writer_.joinable()) return;
  tables_.finish();
  stops_ = true;
  has_new_records_ = false;
  wake_.release();
  writer_.join();
  {
    const std::scoped_lock lock(mutex_);
    syncer_stops_ = true;
  }
  syncer_wake_.notify_one();
  syncer_.join();
}

// ---------------------------------------------------------------- syncs

void Committer::run_syncer() {
  for (std::unique_lock lock(mutex_); !syncer_stops_;) {
    syncer_is_idle_ = !sync_at_;
    if (!sync_at_) {
      syncer_wake_.wait(lock);
    } else if (const auto at = *sync_at_; std::chrono::steady_clock::now() < at) {
      syncer_wake_.wait_until(lock, at);
    } else {
      lock.unlock();
      sync(timings_.log_sync);
      lock.lock();
    }
  }
}

// Called by the sync thread, and by the thread that has just written a batch.
void Committer::sync(DiskOperation& operation) {
  std::unique_lock lock(mutex_);
  sync_at_.reset();
  if (flushed_ == appended_) return;
  const Lsn last = appended_;
  const Lsn flushed = flushed_;
  const std::size_t records = std::exchange(unsynced_, 0);
  lock.unlock();
  // A standby or follower that keeps up gets its records from memory; the archive reads them all.
  store_.set_log_has_readers(callbacks_.archived ||
                             (callbacks_.followed && callbacks_.followed() <= flushed));
  const auto began = std::chrono::steady_clock::now();
  {
    const DiskOperation::Scope watched(operation);
    store_.sync();
  }
  lock.lock();
  if (records > 0) {
    timings_.fsync_ns.observe(ns_since(began));
    timings_.group_records.observe(records);
  }
  if (flushed_ >= last) return;
  flushed_ = last;
  callbacks_.progress(appended_, flushed_);
}

// ---------------------------------------------------------------- the writer thread

void Committer::run() {
  for (bool stops = false; !stops;) {
    wake_.acquire();
    const std::scoped_lock writing(writing_);
    stops = stops_;  // Read first, so that no earlier record is left behind.
    records_.drain(pending_);
    write_batch(flushes_);
    if (trims_.exchange(false)) trim();
  }
  store_.sync();
}

// The core thread may call this too.
void Committer::write_batch(bool flushes) {
  const auto began = std::chrono::steady_clock::now();
  write_pending(flushes);
  if (!flushes) return;
  sync(timings_.log_write);
  was_sync_slow_ = std::chrono::steady_clock::now() - began > TimeSlice::kLength;
  charge_wait(syncs_slow_until_, began, kSyncFactor);
}

void Committer::write_pending(bool sync_follows) {
  if (pending_.empty()) return;
  std::uint64_t bytes = 0;
  for (const Record& record : pending_) bytes += record.bytes.size();
  const bool should_be_quick = !sync_follows && bytes <= kDirectBytesMax && !store_.append_syncs();
  const auto began = std::chrono::steady_clock::now();
  {
    const DiskOperation::Scope watched(timings_.log_write);
    store_.append(pending_);
  }
  if (should_be_quick && std::chrono::steady_clock::now() - began > TimeSlice::kLength)
    charge_wait(writes_slow_until_, began, kSlowWriteFactor);
  backlog_bytes_ -= bytes;  // Before the progress report, which makes the core check it.
  note_written(sync_follows);
  pending_.clear();
}

// If a sync follows at once, its report covers the write too.
void Committer::note_written(bool sync_follows) {
  const std::scoped_lock lock(mutex_);
  appended_ = pending_.back().position.lsn;
  unsynced_ += pending_.size();
  if (sync_follows) return;
  callbacks_.progress(appended_, flushed_);
  if (sync_at_ || !sync_interval_) return;
  sync_at_ = std::chrono::steady_clock::now() + *sync_interval_;
  if (syncer_is_idle_) syncer_wake_.notify_one();
}

// Deletes old log, but keeps log_keep_bytes of records that the tables already contain. Assumes
// that all records have the same size.
void Committer::trim() {
  const std::uint64_t bytes = store_.log_bytes();
  const Lsn first = store_.first_lsn();
  const Lsn last = store_.last_lsn();
  if (bytes <= log_keep_bytes_ || last < first) return;
  const auto keeping = [&](std::uint64_t bytes_max) {
    if (bytes <= bytes_max) return first;
    const auto surplus = static_cast<double>(bytes - bytes_max) / static_cast<double>(bytes);
    return first + static_cast<Lsn>(surplus * static_cast<double>(last - first + 1));
  };
  Lsn before =
      std::min(keeping(log_keep_bytes_), store_.tables_flushed_lsn());  // Replay begins there.
  if (callbacks_.archived) before = std::min(before, callbacks_.archived());
  // A standby that is further behind than that gets a snapshot.
  if (callbacks_.followed) {
    const Lsn followed = callbacks_.followed();  // Read first: the allowance is stored before it.
    const std::uint64_t more = callbacks_.allowance ? callbacks_.allowance() : 0;
    const std::uint64_t most = log_bytes_followed_max_ + std::min(more, UINT64_MAX / 2);
    before = std::min(before, std::max(followed, keeping(most)));
  }
  const DiskOperation::Scope watched(timings_.log_write);
  if (before > first) store_.trim(before);
}

}  // namespace tandemq
