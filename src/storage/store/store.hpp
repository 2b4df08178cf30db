// src/storage/store keeps a node's data on disk: a write-ahead log (wal.hpp), to which every commit
// goes, and tables in RocksDB (rocks_store.hpp), which are written in the background so that old
// records can be deleted. Most messages are acknowledged before they would reach a table, so they
// are written only once. docs/concepts/durability.md explains the design.
//
// Store is the interface to both. After a power loss, a prefix of the log survives that includes
// everything up to the last sync(). A crash may take the tables back to tables_flushed_lsn(), and
// the log is replayed from there. A failed write does not return an Error. It ends the process,
// because the disk can no longer be trusted, and the peer takes over.
//
// RocksStore and the tests' MemoryStore implement it, and share one contract test. One thread at a
// time writes the log, and one writes the tables. Other threads may read concurrently.
#pragma once

#include "base/result.hpp"
#include "storage/journal/record.hpp"
#include "storage/state/tables.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace tandemq {

class DamageReport;

// A point-in-time view of the tables. It uses disk space while it exists, and must not outlive its
// store. One thread at a time.
class TableSnapshot {
 public:
  virtual ~TableSnapshot() = default;
  // Calls `visit` with each row after the key `after`, in key order, until it returns false.
  virtual Result<void> read(
      Table table, ByteView after,
      const std::function<bool(ByteView key, ByteView value)>& visit) const = 0;
  // Return estimates of the number of rows, and of their uncompressed size in bytes.
  [[nodiscard]] virtual std::uint64_t rows() const = 0;
  [[nodiscard]] virtual std::uint64_t bytes() const = 0;
};

class Store {
 public:
  virtual ~Store() = default;

  // Appends records with consecutive lsns in one write. The very first record may have any lsn
  // (after a restore).
  virtual void append(std::span<const Record> records) = 0;
  // Returns whether the next append() will wait for the disk, because it begins a new file.
  [[nodiscard]] virtual bool append_syncs() const { return false; }
  // Syncs all appended records to disk, and blocks until that is done.
  virtual void sync() = 0;
  // Sets whether the records will soon be read, and should therefore stay in the page cache.
  virtual void set_log_has_readers(bool /*has_readers*/) {}
  // Syncs the log and flushes the tables, so that tables_flushed_lsn() is their current position.
  // Blocks until that is done.
  virtual void flush_tables() = 0;
  // Calls `visit` with the bytes of each record from `from` on, in order, until it returns false.
  virtual Result<void> read(Lsn from, const std::function<bool(Lsn, ByteView)>& visit) const = 0;
  // Removes all records before `before`.
  virtual void trim(Lsn before) = 0;
  // Removes all records from `from` on, for example a tail that has diverged from the primary's
  // log.
  virtual void cut(Lsn from) = 0;

  [[nodiscard]] virtual Lsn first_lsn() const = 0;  // last_lsn() + 1 if it holds none.
  [[nodiscard]] virtual Lsn last_lsn() const = 0;   // 0 before the first record ever.
  [[nodiscard]] virtual std::uint64_t log_bytes() const = 0;

  // Starts to reclaim the space of deleted data when the disk is nearly full. The work may continue
  // in the background.
  virtual void reclaim() {}

  // Writes the changes atomically. If a crash loses them, it also loses all later changes.
  virtual void write_tables(const TableChanges& changes) = 0;
  // Returns the earliest position that the tables can have after a crash. The log must keep all
  // later records.
  [[nodiscard]] virtual Lsn tables_flushed_lsn() const = 0;
  // Calls `visit` with each row, in the order of the keys, until it returns false.
  virtual Result<void> read_table(
      Table table, const std::function<bool(ByteView key, ByteView value)>& visit) const = 0;
  // Returns the key from which each row of Table::messages has a summary
  // (storage/state/summary_rows.hpp), or nothing if the store has none.
  [[nodiscard]] virtual std::optional<std::string> summarised_from() const { return std::nullopt; }
  // Calls `visit` with each summary from the key `from` on. Those before summarised_from() are
  // stale.
  virtual Result<void> read_summaries(
      ByteView /*from*/, const std::function<void(ByteView key, ByteView value)>& /*visit*/) const {
    return {};
  }
  // Returns an estimate of the number of rows in the table, without reading them.
  [[nodiscard]] virtual std::uint64_t estimated_rows(Table table) const = 0;
  // Returns the last row whose key is at most `key`, or an empty row if there is none. An error
  // means that the table cannot be read, and says nothing about whether the row exists.
  [[nodiscard]] virtual Result<TableRow> find(Table table, ByteView key) const = 0;
  [[nodiscard]] virtual std::unique_ptr<TableSnapshot> snapshot() const = 0;

  // Returns the report of the damage that has been found since the store was opened.
  [[nodiscard]] virtual DamageReport& damage() const = 0;
};

}  // namespace tandemq
