// RocksStore: the Store on disk. The log is a Wal (wal.hpp). The tables are a RocksDB database in
// the same directory, with one column family each. Only rocks_store* files include RocksDB.
//
// RocksDB's own write-ahead log is disabled, because our log has every change that the tables have.
// Before a row is written, the log is synced up to that row's position, and all tables are flushed
// in one atomic step. A crash therefore takes the tables back to an earlier position, and recovery
// replays the log from there: at most two segments or kReplayRecords, plus one round of changes.
//
// The default column family has the summaries of the message rows. The preview ignores it, and so
// leaves it stale after a downgrade. Its first row therefore names its position and its format.
// Owned by the node. store.hpp has the threading rules. Any thread may call the methods added here.
#pragma once

#include "storage/store/damage_report.hpp"
#include "storage/store/store.hpp"
#include "storage/store/wal.hpp"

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
  std::string directory;  // Its parent must exist.
  // If set, unreadable data are skipped and reported, and a database that is too damaged to open is
  // rebuilt from its remains. Otherwise both are errors. Damaged files stay in place and would stop
  // a compaction, so copy the data into a new store.
  std::function<void(const std::string& message)> skipped;
  // If false, as for `store verify`, `skipped` applies only to reads, a damaged database is an
  // error, and the WAL is opened read-only.
  bool may_rebuild = true;
  bool create_if_missing = true;
  std::uint64_t cache_bytes = 32ULL << 20;
  std::uint64_t memtable_bytes = 64ULL << 20;  // The size at which the memtables are flushed.
  // The size of a WAL segment. The tables are also flushed after twice this much has been logged.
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
  std::uint64_t disk_bytes = 0;  // The total size of all files in the directory.
};

class RocksStore final : public Store {
 public:
  // The number of records after which the tables are flushed. Replaying them takes half a second.
  static constexpr std::uint64_t kReplayRecords = 150'000;

  static Result<std::unique_ptr<RocksStore>> open(RocksOptions options);
  ~RocksStore() override;

  void append(std::span<const Record> records) override { wal_->append(records); }
  [[nodiscard]] bool append_syncs() const override { return wal_->append_syncs(); }
  void sync() override { wal_->sync(); }
  void set_log_has_readers(bool has_readers) override { wal_->set_has_readers(has_readers); }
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
  [[nodiscard]] std::optional<std::string> summarised_from() const override;
  Result<void> read_summaries(
      ByteView from, const std::function<void(ByteView key, ByteView value)>& visit) const override;
  [[nodiscard]] std::uint64_t estimated_rows(Table table) const override;
  [[nodiscard]] Result<TableRow> find(Table table, ByteView key) const override;
  [[nodiscard]] std::unique_ptr<TableSnapshot> snapshot() const override;
  [[nodiscard]] DamageReport& damage() const override { return damage_; }

  // Creates a consistent copy of the store in a new directory. Files are hard-linked, or copied if
  // the directory is on another file system.
  Result<void> checkpoint(const std::string& directory) const;
  [[nodiscard]] StoreInfo info() const;
  // Returns the size in bytes of the interrupted write that open() found in the log, or 0.
  [[nodiscard]] std::uint64_t torn_bytes() const { return wal_->torn_bytes(); }

  // Receives the bytes that a scrub has just read, and may block to slow it down. Returns false to
  // cancel the scrub.
  using ScrubPace = std::function<bool(std::uint64_t bytes)>;
  // Reads the log, the table files and the MANIFEST from the disk, not from the page cache, and
  // verifies their checksums. Files that are deleted meanwhile are skipped. Returns false if the
  // scrub was cancelled or a read failed; damage is reported to damage().
  bool scrub(const ScrubPace& pace) const;
  // Ends the process if files of the log or the tables have been deleted or moved. Reads no data.
  void check_files() const;

 private:
  using Family = rocksdb::ColumnFamilyHandle*;

  explicit RocksStore(RocksOptions options);

  Result<void> open_wal();
  [[nodiscard]] Family table(Table table) const;
  [[nodiscard]] Family summaries() const { return families_.front(); }
  [[nodiscard]] TableInfo table_info(Table of) const;
  void put_row(Table of, ByteView key, ByteView value);
  void open_summaries(const TablesMeta& meta);
  void mark_summaries(const Position& at);

  // rocks_store_damage.cpp
  std::shared_ptr<rocksdb::EventListener> compaction_listener();
  void pause_compactions_while_damaged();
  [[nodiscard]] bool scrub_wal(const ScrubPace& pace) const;
  [[nodiscard]] bool scrub_tables(const ScrubPace& pace) const;
  [[nodiscard]] bool scrub_manifest() const;

  mutable DamageReport damage_;
  std::atomic<bool> compaction_failed_{false};  // A compaction could not read a file.
  // A read of the log that fails because of a concurrent trim() or cut() has found no damage.
  std::atomic<Lsn> trimmed_before_{0};
  std::atomic<std::uint64_t> cuts_{0};  // Odd during a cut().
  RocksOptions options_;
  std::unique_ptr<Wal> wal_;
  std::unique_ptr<rocksdb::DB> db_;
  // The default column family, then the tables. They are closed before the database.
  std::vector<Family> families_;

  // Only the thread that writes the tables uses these.
  std::unique_ptr<rocksdb::WriteBatch> batch_;  // Keeps its capacity from write to write.
  std::uint64_t unflushed_bytes_ = 0;           // The approximate size of the memtables.
  std::uint64_t wal_bytes_at_flush_ = 0;        // Wal::appended_bytes() up to flushed_lsn_.
  Lsn written_lsn_ = 0;                         // The position of the tables in memory.
  bool compactions_paused_ = false;

  MessageId summarised_from_{UINT64_MAX};   // Constant after open().
  std::atomic<bool> has_summaries_{false};  // False while they are absent or stale.
  std::atomic<Lsn> flushed_lsn_{0};         // The position of the tables on disk.
};

}  // namespace tandemq
