#include "core/committer.hpp"

#include "base/ensure.hpp"
#include "base/thread_name.hpp"
#include "config/config.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint32_t kRelaxedMs = 100;

SyncPolicy relaxed_of(const Config& config) {
  if (is_linked(config)) return {SyncPolicy::Mode::interval, kRelaxedMs};
  const auto policy = parse_sync_policy(config.store.sync);
  ENSURE(policy, "the settings were checked");
  return *policy;
}

}  // namespace

Committer::Committer(Store& store, const Config& config, Callbacks callbacks)
    : store_(store),
      relaxed_(relaxed_of(config)),
      policy_(relaxed_),
      log_bytes_max_(config.store.log_bytes_max),
      log_bytes_followed_max_(config.replication.log_bytes_max),
      callbacks_(std::move(callbacks)),
      log_write_(callbacks_.timings != nullptr ? callbacks_.timings->log_write : unwatched_log_),
      appended_(store.last_lsn()),
      flushed_(appended_),
      work_(SIZE_MAX, [this] { wake_.release(); }),
      tables_(store,
              callbacks_.timings != nullptr ? callbacks_.timings->table_write : unwatched_tables_,
              [this] {
                work_.put(Trim{});
                callbacks_.tables_written();
              }),
      thread_([this] {
        name_thread("log-writer");
        run();
      }) {}

Committer::~Committer() {
  stop();
}

void Committer::append(Record&& record) {
  backlog_bytes_ += record.bytes.size();
  work_.put(std::move(record));
}

void Committer::set_flush(bool each_batch) {
  work_.put(SetFlush{each_batch});
}

void Committer::stop() {
  if (!thread_.joinable()) return;
  tables_.stop();
  work_.put(Stop{});
  thread_.join();
}

// ---------------------------------------------------------------- the writer thread

void Committer::run() {
  while (!stopping_) {
    await_work();
    drain();
  }
  store_.sync();
}

void Committer::await_work() {
  if (!sync_at_) return wake_.acquire();
  if (wake_.try_acquire_until(*sync_at_)) return;
  sync();
  tell();
}

void Committer::drain() {
  work_.drain(drained_);
  if (drained_.empty()) return;
  const Lsn before = appended_;
  const Lsn flushed_before = flushed_;
  std::uint64_t bytes = 0;
  for (Work& work : drained_) {
    if (auto* record = std::get_if<Record>(&work)) {
      bytes += record->bytes.size();
      pending_.push_back(std::move(*record));
    } else {
      take(work);
    }
  }
  append_pending();
  if (appended_ != before || policy_.mode == SyncPolicy::Mode::commit) {
    if (policy_.mode == SyncPolicy::Mode::commit && flushed_ != appended_) sync();
    if (policy_.mode == SyncPolicy::Mode::interval && !sync_at_)
      sync_at_ = std::chrono::steady_clock::now() + std::chrono::milliseconds(policy_.interval_ms);
  }
  if (appended_ != before || flushed_ != flushed_before) tell();
  backlog_bytes_ -= bytes;
  if (std::exchange(trims_, false)) trim();
}

void Committer::take(Work& work) {
  if (std::holds_alternative<Stop>(work)) {
    stopping_ = true;
  } else if (const auto* flush = std::get_if<SetFlush>(&work)) {
    policy_ = flush->each_batch ? SyncPolicy{} : relaxed_;
  } else {
    trims_ = true;
  }
}

void Committer::sync() {
  const DiskOperation::Scope watched(log_write_);
  const auto began = std::chrono::steady_clock::now();
  store_.sync();
  if (callbacks_.timings != nullptr && unforced_ > 0) {
    callbacks_.timings->fsync_ns.observe(ns_since(began));
    callbacks_.timings->group_records.observe(unforced_);
  }
  unforced_ = 0;
  sync_at_.reset();
  flushed_ = appended_;
}

void Committer::tell() {
  callbacks_.progress(appended_, flushed_);
}

void Committer::append_pending() {
  if (pending_.empty()) return;
  const DiskOperation::Scope watched(log_write_);
  store_.append(pending_);
  appended_ = pending_.back().position.lsn;
  unforced_ += pending_.size();
  pending_.clear();
}

// Keeps log_bytes_max of what the tables hold already; records are taken to be of one size.
void Committer::trim() {
  const std::uint64_t bytes = store_.log_bytes();
  const Lsn first = store_.first_lsn();
  const Lsn last = store_.last_lsn();
  if (bytes <= log_bytes_max_ || last < first) return;
  const auto keeping = [&](std::uint64_t bytes_max) {
    if (bytes <= bytes_max) return first;
    const auto surplus = static_cast<double>(bytes - bytes_max) / static_cast<double>(bytes);
    return first + static_cast<Lsn>(surplus * static_cast<double>(last - first + 1));
  };
  Lsn before = std::min(keeping(log_bytes_max_), store_.tables_kept());  // Replay begins there.
  if (callbacks_.archived) before = std::min(before, callbacks_.archived());
  // A standby that is further behind than that gets a snapshot.
  if (callbacks_.followed) {
    const Lsn followed = callbacks_.followed();  // First: its credit was sent before it.
    const std::uint64_t more = callbacks_.allowance ? callbacks_.allowance() : 0;
    const std::uint64_t most = log_bytes_followed_max_ + std::min(more, UINT64_MAX / 2);
    before = std::min(before, std::max(followed, keeping(most)));
  }
  const DiskOperation::Scope watched(log_write_);
  if (before > first) store_.trim(before);
}

}  // namespace tandemq
