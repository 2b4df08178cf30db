#include "server/core/committer.hpp"

#include "config/config.hpp"
#include "server/core/spare_thread.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <atomic>
#include <condition_variable>
#include <future>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

Record record_of(Lsn lsn, std::size_t size = 90) {
  Record record;
  record.position.lsn = lsn;
  record.bytes = std::string(size, 'x');
  return record;
}

// Collects a committer's reports for the thread that waits for them.
class Told {
 public:
  explicit Told(const MemoryStore& store) : store_(store) {}

  Committer::Callbacks callbacks() {
    return {[this](Lsn written, Lsn flushed) { note(written, flushed); }, [this] { note_tables(); },
            nullptr, nullptr};
  }
  void await_written(Lsn lsn) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return written_ >= lsn; });
  }
  void await(Lsn lsn) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return flushed_ >= lsn; });
  }
  void await_tables(int count) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return tables_ >= count; });
  }
  bool told_too_early = false;
  bool fell = false;

 private:
  void note(Lsn written, Lsn flushed) {
    const std::lock_guard lock(mutex_);
    const bool waits = flushed < written;
    told_too_early = told_too_early || store_.last_lsn() < written || written < flushed ||
                     (!waits && store_.unsynced() > 0);
    fell = fell || written < written_ || flushed < flushed_;
    written_ = written;
    flushed_ = flushed;
    changed_.notify_all();
  }
  void note_tables() {
    const std::lock_guard lock(mutex_);
    ++tables_;
    changed_.notify_all();
  }

  const MemoryStore& store_;
  std::mutex mutex_;
  std::condition_variable changed_;
  Lsn written_ = 0;
  Lsn flushed_ = 0;
  int tables_ = 0;
};

// Stands in for a core whose loop has nothing to do.
SpareThread idle_spare() {
  return {100ms, {[] { return false; }, [] {}, [] {}}};
}

}  // namespace

TEST_CASE("a record is told to be flushed when it is on the disk, not before") {
  MemoryStore store;
  Told told(store);
  Committer committer(store, Config{}, told.callbacks());
  for (Lsn lsn = 1; lsn <= 100; ++lsn) committer.append(record_of(lsn), true);
  committer.wake_writer();
  told.await(100);
  CHECK_FALSE(told.told_too_early);
  CHECK_FALSE(told.fell);
  CHECK(store.last_lsn() == 100);
  committer.append(record_of(101), true);
  committer.wake_writer();
  told.await(101);
  committer.stop();
  CHECK(committer.backlog_bytes() == 0);
}

TEST_CASE("what was appended is on the disk after stop(), whatever store.sync says") {
  MemoryStore store;
  Told told(store);
  Config config;
  config.store.sync = "never";
  Committer committer(store, config, told.callbacks());
  committer.append(record_of(1), false);
  committer.stop();
  CHECK(store.last_lsn() == 1);
  CHECK(store.unsynced() == 0);
}

TEST_CASE("each fsync is measured, with the records that it forced to the disk") {
  MemoryStore store;
  Told told(store);
  CommitTimings timings;
  auto callbacks = told.callbacks();
  callbacks.timings = &timings;
  Committer committer(store, Config{}, std::move(callbacks));
  for (Lsn lsn = 1; lsn <= 100; ++lsn) committer.append(record_of(lsn), true);
  committer.wake_writer();
  told.await(100);
  committer.write_tables({});
  committer.stop();
  const auto groups = timings.group_records.snapshot();
  CHECK(groups.sum == 100);
  CHECK(groups.count >= 1);
  CHECK(timings.fsync_ns.snapshot().count == groups.count);
}

TEST_CASE("with store.sync = interval the log is forced to the disk a little later") {
  MemoryStore store;
  Told told(store);
  Config config;
  config.store.sync = "interval:1";
  Committer committer(store, config, told.callbacks());
  committer.append(record_of(1), false);
  committer.wake_writer();
  told.await_written(1);
  told.await(1);
  CHECK(store.unsynced() == 0);
  CHECK(store.last_lsn() == 1);
  CHECK_FALSE(told.told_too_early);
}

TEST_CASE("with store.sync = commit a record that nothing waits for is synced later") {
  MemoryStore store;
  Told told(store);
  Committer committer(store, Config{}, told.callbacks());
  const auto began = std::chrono::steady_clock::now();
  committer.append(record_of(1), false);
  committer.wake_writer();
  told.await(1);
  CHECK(std::chrono::steady_clock::now() - began >= 1s);
  CHECK(store.unsynced() == 0);
}

TEST_CASE("records are written while the periodic sync hangs, and that sync does not cover them") {
  MemoryStore store;
  std::promise<void> began;
  std::promise<void> may_end;
  std::atomic<int> syncs{0};
  store.before_sync = [&] {
    if (syncs++ > 0) return;
    began.set_value();
    may_end.get_future().wait();
  };
  Told told(store);
  CommitTimings timings;
  auto callbacks = told.callbacks();
  callbacks.timings = &timings;
  Config config;
  config.store.sync = "interval:1";
  Committer committer(store, config, std::move(callbacks));
  committer.append(record_of(1), false);
  committer.wake_writer();
  began.get_future().wait();
  committer.append(record_of(2), false);
  committer.wake_writer();
  told.await_written(2);
  CHECK(timings.log_sync.running() != 0);  // The DiskGuard sees it.
  may_end.set_value();
  told.await(2);
  CHECK(syncs == 2);
}

TEST_CASE("the core thread writes and syncs only small batches") {
  MemoryStore store;
  std::thread::id writer;
  store.before_append = [&] { writer = std::this_thread::get_id(); };
  Told told(store);
  SpareThread spare = idle_spare();
  Committer committer(store, Config{}, told.callbacks());
  bool is_direct = false;
  bool is_synced = false;
  SUBCASE("a small record") {
    committer.append(record_of(1), false);
    is_direct = true;
  }
  SUBCASE("a large record") {
    committer.append(record_of(1, 1U << 20U), false);
  }
  SUBCASE("a small record that needs a sync") {
    committer.append(record_of(1), true);
    is_direct = is_synced = true;
  }
  SUBCASE("a sync is requested before the write") {
    committer.append(record_of(1), false);
    committer.set_flush(true);
    is_direct = is_synced = true;
  }
  SUBCASE("a sync is requested for a record that is too large for that") {
    committer.append(record_of(1, 100'000), false);
    committer.set_flush(true);
  }
  if (committer.has_new_records()) committer.write_directly(spare);
  if (is_synced) CHECK(store.unsynced() == 0);
  told.await(1);  // A direct write is synced later too.
  CHECK((writer == std::this_thread::get_id()) == is_direct);
}

TEST_CASE("after a slow write or sync, the core thread leaves the next one to the writer thread") {
  MemoryStore store;
  bool flush = false;
  Milliseconds delay = 300ms;
  SUBCASE("a write") {}
  SUBCASE("a sync, although the core has time to spare for it") {
    flush = true;
    delay = 3ms;
  }
  std::vector<std::thread::id> writers;
  (flush ? store.before_sync : store.before_append) = [&] {
    writers.push_back(std::this_thread::get_id());
    const auto slow_until = std::chrono::steady_clock::now() + delay;
    while (writers.size() == 1 && std::chrono::steady_clock::now() < slow_until) continue;
  };
  Told told(store);
  SpareThread spare = idle_spare();
  Committer committer(store, Config{}, told.callbacks());
  for (Lsn lsn = 1; lsn <= 2; ++lsn) {
    committer.append(record_of(lsn), flush);
    committer.write_directly(spare);
    told.await_written(lsn);
  }
  committer.stop();
  CHECK(writers.at(0) == std::this_thread::get_id());
  CHECK(writers.at(1) != std::this_thread::get_id());
}

TEST_CASE("each record is written in order and synced on request, whichever thread writes it") {
  for (std::uint32_t seed = 0; seed < 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    MemoryStore store;  // It ends the process if the log would have a gap.
    Told told(store);
    Config config;
    config.store.sync = "never";  // So only a request makes a sync happen.
    SpareThread spare = idle_spare();
    Committer committer(store, config, told.callbacks());
    for (Lsn lsn = 1; lsn <= 200; ++lsn) {
      const bool flush = random() % 8 == 0;
      committer.append(record_of(lsn), flush);
      if (random() % 16 == 0) committer.write_tables({});
      if (random() % 3 == 0 && !flush) continue;
      if (committer.has_new_records() && random() % 4 != 0) committer.write_directly(spare);
      committer.wake_writer();
      const bool flushes_later = random() % 8 == 0;
      if (flushes_later) committer.set_flush(true);
      if (flush || flushes_later) told.await(lsn);
      if (random() % 2 == 0) told.await_written(lsn);
    }
    committer.stop();
    CHECK(store.last_lsn() == 200);
    CHECK(committer.backlog_bytes() == 0);
    CHECK_FALSE(told.fell);
  }
}

TEST_CASE("set_flush() outdoes store.sync, and what waited is forced to the disk then") {
  MemoryStore store;
  Told told(store);
  Config config;
  config.store.sync = "never";
  SUBCASE("alone: as it says") {}
  SUBCASE("with a peer: a tenth of a second later") {
    config.replication.peer = "127.0.0.1:1";
  }
  Committer committer(store, config, told.callbacks());
  committer.append(record_of(1), false);
  committer.wake_writer();
  told.await_written(1);
  if (config.replication.peer.empty()) CHECK(store.unsynced() > 0);
  committer.set_flush(true);
  told.await(1);
  committer.append(record_of(2), true);
  committer.wake_writer();
  told.await(2);
  committer.set_flush(false);
  committer.append(record_of(3), false);
  committer.wake_writer();
  told.await_written(3);
  if (config.replication.peer.empty()) {
    CHECK(store.unsynced() > 0);
  } else {
    told.await(3);
  }
  CHECK_FALSE(told.told_too_early);
  CHECK_FALSE(told.fell);
}

TEST_CASE("the log has readers only with an archive, or while a standby is behind") {
  const auto has_readers = [](std::function<Lsn()> archived, std::function<Lsn()> followed) {
    MemoryStore store;
    Told told(store);
    Committer::Callbacks callbacks = told.callbacks();
    callbacks.archived = std::move(archived);
    callbacks.followed = std::move(followed);
    Committer committer(store, Config{}, std::move(callbacks));
    for (Lsn lsn = 1; lsn <= 3; ++lsn) {
      committer.append(record_of(lsn), true);
      committer.wake_writer();
      told.await(lsn);
    }
    return store.log_has_readers.load();
  };
  const auto from = [](Lsn lsn) { return [lsn] { return lsn; }; };
  CHECK_FALSE(has_readers(nullptr, nullptr));
  CHECK_FALSE(has_readers(nullptr, from(3)));  // The newest record is on its way.
  CHECK(has_readers(nullptr, from(2)));
  CHECK(has_readers(from(3), from(3)));
}

TEST_CASE("the log keeps what a standby needs, as far as replication.log_keep_bytes allows") {
  MemoryStore store;
  Told told(store);
  Config config;
  config.store.log_keep_bytes = 1'000;
  config.replication.log_keep_bytes = 5'000;
  Lsn needed = 0;
  SUBCASE("it needs a little") {
    needed = 70;
  }
  SUBCASE("it needs more than that") {
    needed = 10;
  }
  std::uint64_t allowance = 0;
  SUBCASE("it needs more, and a snapshot of 2,500 bytes is on its way") {
    needed = 10;
    allowance = 2'500;
  }
  SUBCASE("it needs more, and nobody knows yet what its snapshot weighs") {
    needed = 10;
    allowance = UINT64_MAX;
  }
  Committer::Callbacks callbacks = told.callbacks();
  callbacks.followed = [needed] { return needed; };
  callbacks.allowance = [allowance] { return allowance; };
  Committer committer(store, config, std::move(callbacks));
  for (Lsn lsn = 1; lsn <= 100; ++lsn) committer.append(record_of(lsn), true);
  TableChanges changes;
  changes.at.lsn = 100;
  committer.write_tables(TableChanges(changes));
  told.await_tables(1);
  store.flush_tables();
  committer.write_tables(TableChanges(changes));
  committer.stop();
  if (needed == 70) {
    CHECK(store.first_lsn() == 70);
  } else if (allowance == UINT64_MAX) {
    CHECK(store.first_lsn() == 10);
  } else if (allowance > 0) {
    CHECK(store.first_lsn() > 15);
    CHECK(store.first_lsn() < 25);
  } else {
    CHECK(store.first_lsn() > 40);
    CHECK(store.first_lsn() < 50);
  }
}

TEST_CASE("the log is trimmed to its bound, but never beyond what a crash leaves of the tables") {
  MemoryStore store;
  Told told(store);
  Config config;
  config.store.log_keep_bytes = 1'000;
  Committer committer(store, config, told.callbacks());
  for (Lsn lsn = 1; lsn <= 100; ++lsn) committer.append(record_of(lsn), true);
  committer.wake_writer();
  told.await(100);
  int rounds = 0;
  const auto write_tables_at = [&](Lsn lsn) {
    TableChanges changes;
    changes.at.lsn = lsn;
    committer.write_tables(std::move(changes));
    told.await_tables(++rounds);
  };
  write_tables_at(50);
  store.flush_tables();
  write_tables_at(99);  // It is not on the disk yet.
  // A batch is trimmed after its records were reported: before those of the next one.
  for (Lsn lsn = 101; lsn <= 102; ++lsn) {
    committer.append(record_of(lsn), true);
    committer.wake_writer();
    told.await(lsn);
  }
  CHECK(store.first_lsn() == 50);
  store.flush_tables();
  write_tables_at(102);
  committer.stop();
  CHECK(store.first_lsn() > 80);
  CHECK(store.last_lsn() == 102);
}

}  // namespace tandemq
