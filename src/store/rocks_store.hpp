// RocksStore: the log in files of its own (log_files.hpp), the tables in a RocksDB database in the
// same directory, one column family each. It decides nothing about their content. rocks_store*.cpp
// are the only files that include RocksDB.
//
// The database has no write-ahead log, because the store's log contains everything in the tables.
// The tables are flushed periodically, all in one atomic step. Before a row is written, the log is
// synced up to that row's position. A crash therefore takes the tables back to an earlier position,
// and recovery replays the log from there: at most two log files or kReplayRecords, plus one round.
// Owned by node. store.hpp has the threading rules. Any thread may call the methods added here.
#pragma once

#include "store/damage_report.hpp"
#include "store/store.hpp"
#include "store/wal.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class EventListener;
class WriteBatch;
}  // namespace rocksdb

namespace tandemq {

struct RocksOptions {
  std::string directory;  // Its parent has to exist.
  // If set, unreadable data are skipped and reported, and a database that is too damaged to open is
  // rebuilt from its remains. Otherwise both are errors. Damaged files stay in place and would stop
  // a compaction, so copy the data into a new store.
  std::function<void(const std::string& message)> skipped;
  // False, for a check: `skipped` is for reading, a damaged database is an error, and the files of
  // the log stay as they are.
  bool may_rebuild = true;
  bool create_if_missing = true;
  std::uint64_t cache_bytes = 32ULL << 20;
  std::uint64_t memtable_bytes = 64ULL << 20;  // Rows in memory, before they are written to files.
  // Of a file of the log. The tables are written to files after twice as much.
  std::uint64_t wal_segment_bytes = Wal::kSegmentBytes;
};

struct TableInfo {  // Both are estimates.
  std::uint64_t rows = 0;
  std::uint64_t bytes = 0;
};

struct StoreInfo {
  Lsn first_lsn = 0;
  Lsn last_lsn = 0;
  std::uint64_t log_bytes = 0;
  std::array<TableInfo, kTableCount> tables;
  std::uint64_t disk_bytes = 0;  // All files of the directory.
};

class RocksStore final : public Store {
 public:
  // Of the log since the tables were last written to files. Replaying it takes half a second.
  static constexpr std::uint64_t kReplayRecords = 150'000;

  static Result<std::unique_ptr<RocksStore>> open(RocksOptions options);
  ~RocksStore() override;

  void append(std::span<const Record> records) override { wal_->append(records); }
  void sync() override { wal_->sync(); }
  Result<void> read(Lsn from, const std::function<bool(Lsn, ByteView)>& visit) const override;
  void trim(Lsn before) override;
  void cut(Lsn from) override;
  [[nodiscard]] Lsn first_lsn() const override { return wal_->first_lsn(); }
  [[nodiscard]] Lsn last_lsn() const override { return wal_->last_lsn(); }
  [[nodiscard]] std::uint64_t log_bytes() const override { return wal_->bytes(); }

  void flush_tables() override;
  void reclaim() override;
  void write_tables(const TableChanges& changes) override;
  [[nodiscard]] Lsn tables_flushed_lsn() const override { return flushed_lsn_; }
  Result<void> read_table(
      Table table, const std::function<bool(ByteView key, ByteView value)>& visit) const override;
  [[nodiscard]] std::uint64_t estimated_rows(Table table) const override;
  [[nodiscard]] Result<TableRow> find(Table table, ByteView key) const override;
  [[nodiscard]] std::unique_ptr<TableSnapshot> snapshot() const override;
  [[nodiscard]] DamageReport& damage() const override { return damage_; }

  // A consistent copy in a new directory; files are shared as hard links, or copied to another
  // disk.
  Result<void> checkpoint(const std::string& directory) const;
  [[nodiscard]] StoreInfo info() const;
  // The size of the interrupted write that open() found at the end of the log, or 0.
  [[nodiscard]] std::uint64_t torn_bytes() const { return wal_->torn_bytes(); }

  // Receives the bytes that a scrub has just read, and may block to slow it down. Returns false to
  // cancel the scrub.
  using ScrubPace = std::function<bool(std::uint64_t bytes)>;
  // Reads the log, the table files and the MANIFEST from the disk, not from the page cache, and
  // verifies their checksums. Files that are deleted meanwhile are skipped. Returns false if the
  // scrub was cancelled or a read failed; damage is reported to damage().
  bool scrub(const ScrubPace& pace) const;

 private:
  using Family = rocksdb::ColumnFamilyHandle*;

  explicit RocksStore(RocksOptions options);

  Result<void> open_wal();
  [[nodiscard]] Family table(Table table) const;
  [[nodiscard]] TableInfo table_info(Table of) const;

  // rocks_store_damage.cpp
  std::shared_ptr<rocksdb::EventListener> compaction_listener();
  void pause_compactions_while_damaged();
  [[nodiscard]] bool scrub_wal(const ScrubPace& pace) const;
  [[nodiscard]] bool scrub_tables(const ScrubPace& pace) const;
  [[nodiscard]] bool scrub_manifest() const;

  mutable DamageReport damage_;
  std::atomic<bool> compaction_failed_{false};  // Because it could not read a file.
  // A read of the log that fails because of a concurrent trim() or cut() has found no damage.
  std::atomic<Lsn> trimmed_before_{0};
  std::atomic<std::uint64_t> cuts_{0};  // Odd during a cut().
  RocksOptions options_;
  std::unique_ptr<Wal> wal_;
  std::unique_ptr<rocksdb::DB> db_;
  std::vector<Family> families_;  // Owned: closed before the database. default, then the tables.

  // Of the thread that writes the tables.
  std::unique_ptr<rocksdb::WriteBatch> batch_;  // Keeps its capacity from write to write.
  std::uint64_t unflushed_bytes_ = 0;           // About what the rows in memory take.
  std::uint64_t wal_bytes_at_flush_ = 0;        // Appended to the log when they went to files.
  Lsn written_lsn_ = 0;                         // Where the tables stand.
  bool compactions_paused_ = false;

  std::atomic<Lsn> flushed_lsn_{0};  // Where they stand on the disk.
};

}  // namespace tandemq
