// MemoryStore: the log and the tables in memory, for a node without a disk and for tests, which let
// it lose power. It ends with the process. It keeps what is needed to undo all writes of the log
// since the last sync() and the last changes of the tables, so a writer must also sync; and nothing
// else bounds the log, so it trims too. Owner: node. A mutex guards it, because others read while
// one thread writes, as they may on disk; a table's `visit` must not call back.
#pragma once

#include "storage/store/damage_report.hpp"
#include "storage/store/store.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace tandemq {

class MemoryStore final : public Store {
 public:
  // Optional; set them before any thread uses the store.
  std::function<void()> before_append;
  std::function<void()> before_sync;
  std::atomic<bool> log_has_readers{true};

  void append(std::span<const Record> records) override;
  void sync() override;
  void set_log_has_readers(bool has_readers) override { log_has_readers = has_readers; }
  Result<void> read(Lsn from, const std::function<bool(Lsn, ByteView)>& visit) const override;
  void trim(Lsn before) override;
  void cut(Lsn from) override;

  [[nodiscard]] Lsn first_lsn() const override;
  [[nodiscard]] Lsn last_lsn() const override;
  [[nodiscard]] std::uint64_t log_bytes() const override;

  void flush_tables() override;
  void write_tables(const TableChanges& changes) override;
  [[nodiscard]] Lsn tables_flushed_lsn() const override;
  Result<void> read_table(
      Table table, const std::function<bool(ByteView key, ByteView value)>& visit) const override;
  [[nodiscard]] std::uint64_t estimated_rows(Table table) const override;
  [[nodiscard]] Result<TableRow> find(Table table, ByteView key) const override;
  [[nodiscard]] std::unique_ptr<TableSnapshot> snapshot() const override;  // A copy.
  [[nodiscard]] DamageReport& damage() const override { return damage_; }

  // Undoes the writes of the log since the last sync(), but for the first `survivors` of them; what
  // is left is durable then. The tables lose as much as in a crash.
  void lose_power(std::size_t survivors);
  // From now on read() fails when it reaches this record, as on a damaged disk. 0: it never does.
  void damage_record(Lsn lsn) { damaged_record_ = lsn; }
  // The tables go back to where tables_flushed_lsn() stands.
  void crash();
  [[nodiscard]] std::size_t unsynced() const;  // Writes of the log since the last sync().

 private:
  using Rows = std::map<std::string, std::string, std::less<>>;

  struct OldRow {
    Table table{};
    std::string key;
    std::optional<std::string> value;  // Nothing: there was no such row.
  };
  // The data needed to undo one log write. Only the fields that the write changed are set.
  struct Undo {
    Lsn last_lsn = 0;
    std::size_t appended = 0;
    std::vector<std::string> trimmed;  // Oldest first, as `cut`.
    std::vector<std::string> cut;
  };

  // These expect the mutex to be held.
  [[nodiscard]] Lsn first() const { return last_lsn_ - records_.size() + 1; }
  Undo& begin_write();
  void undo(const Undo& write);
  void undo_tables();
  void set_row(Table table, const std::string& key, std::optional<std::string> value);

  mutable DamageReport damage_;
  mutable std::mutex mutex_;
  std::deque<std::string> records_;  // The back has last_lsn_.
  Lsn last_lsn_ = 0;
  std::uint64_t bytes_ = 0;
  std::array<Rows, kTableCount> tables_;
  std::vector<Undo> unsynced_;
  std::vector<OldRow> old_rows_;  // In the order of the changes.
  std::size_t rounds_ = 0;        // Calls of write_tables() that can be undone.
  Lsn written_at_ = 0;            // The LSN that the tables have reached.
  Lsn kept_at_ = 0;
  Lsn damaged_record_ = 0;
};

}  // namespace tandemq
