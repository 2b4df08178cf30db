#include "tests/unit/storage/store/memory_store.hpp"

#include "base/ensure.hpp"

#include <utility>

namespace tandemq {
namespace {

// A real store flushes its tables periodically; this one does so after this many changes.
constexpr std::size_t kRoundsKept = 4;

using Lock = std::scoped_lock<std::mutex>;

std::size_t index(Table table) {
  ENSURE(table < Table::count, "there is such a table");
  return static_cast<std::size_t>(table);
}

class MemorySnapshot final : public TableSnapshot {
 public:
  using Tables = std::array<std::map<std::string, std::string, std::less<>>, kTableCount>;

  explicit MemorySnapshot(Tables tables) : tables_(std::move(tables)) {
    for (const auto& rows : tables_) {
      rows_ += rows.size();
      for (const auto& [key, value] : rows) bytes_ += key.size() + value.size();
    }
  }

  Result<void> read(Table table, ByteView after,
                    const std::function<bool(ByteView key, ByteView value)>& visit) const override {
    const auto& rows = tables_[index(table)];
    for (auto row = rows.upper_bound(after); row != rows.end(); ++row) {
      if (!visit(row->first, row->second)) break;
    }
    return {};
  }
  [[nodiscard]] std::uint64_t rows() const override { return rows_; }
  [[nodiscard]] std::uint64_t bytes() const override { return bytes_; }

 private:
  Tables tables_;
  std::uint64_t rows_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace

void MemoryStore::append(std::span<const Record> records) {
  if (before_append) before_append();
  if (records.empty()) return;
  const Lock lock(mutex_);
  Undo& undo = begin_write();
  undo.appended = records.size();
  if (last_lsn_ == 0) last_lsn_ = records.front().position.lsn - 1;
  for (const Record& record : records) {
    ENSURE(record.position.lsn == last_lsn_ + 1, "the log has no gap");
    records_.emplace_back(record.bytes.joined());
    bytes_ += record.bytes.size();
    last_lsn_ = record.position.lsn;
  }
}

void MemoryStore::sync() {
  if (before_sync) before_sync();
  const Lock lock(mutex_);
  unsynced_.clear();
}

Result<void> MemoryStore::read(Lsn from, const std::function<bool(Lsn, ByteView)>& visit) const {
  for (Lsn lsn = from;; ++lsn) {
    std::unique_lock lock(mutex_);
    if (lsn < first()) {
      return failure("record " + std::to_string(lsn) +
                     " is no longer in the log, which begins at " + std::to_string(first()));
    }
    if (lsn > last_lsn_) return {};
    if (lsn == damaged_record_) return failure("record " + std::to_string(lsn) + " is damaged");
    const auto record = records_[lsn - first()];
    lock.unlock();  // A replay may read the tables, as it can on disk.
    if (!visit(lsn, record)) return {};
  }
}

void MemoryStore::trim(Lsn before) {
  const Lock lock(mutex_);
  if (records_.empty() || before <= first()) return;
  Undo& undo = begin_write();
  while (!records_.empty() && first() < before) {
    bytes_ -= records_.front().size();
    undo.trimmed.push_back(std::move(records_.front()));
    records_.pop_front();
  }
}

void MemoryStore::cut(Lsn from) {
  ENSURE(from > 0, "the first lsn is 1");
  const Lock lock(mutex_);
  if (from > last_lsn_) return;
  Undo& undo = begin_write();
  while (!records_.empty() && last_lsn_ >= from) {
    bytes_ -= records_.back().size();
    undo.cut.insert(undo.cut.begin(), std::move(records_.back()));
    records_.pop_back();
    --last_lsn_;
  }
  last_lsn_ = from - 1;
}

Lsn MemoryStore::first_lsn() const {
  const Lock lock(mutex_);
  return first();
}

Lsn MemoryStore::last_lsn() const {
  const Lock lock(mutex_);
  return last_lsn_;
}

std::uint64_t MemoryStore::log_bytes() const {
  const Lock lock(mutex_);
  return bytes_;
}

void MemoryStore::flush_tables() {
  const Lock lock(mutex_);
  unsynced_.clear();
  old_rows_.clear();
  rounds_ = 0;
  kept_at_ = written_at_;
}

void MemoryStore::write_tables(const TableChanges& changes) {
  const Lock lock(mutex_);
  if (!unsynced_.empty() && unsynced_.front().last_lsn < changes.at.lsn) unsynced_.clear();
  written_at_ = changes.at.lsn;
  for (const TableKey& row : changes.deletes) set_row(row.table, row.key, std::nullopt);
  for (const KeptMessages& kept : changes.kept) {
    const auto row = tables_[index(Table::messages)].find(message_key(kept.row));
    if (row != tables_[index(Table::messages)].end())
      set_row(Table::messages, row->first, keep_messages(kept, row->second));
  }
  for (const TableRow& row : changes.puts) set_row(row.table, row.key, row.value);
  for (const std::vector<MessageRef>& messages : changes.messages) {
    const TableRow row = message_row(messages);
    set_row(row.table, row.key, row.value);
  }
  if (++rounds_ < kRoundsKept) return;
  old_rows_.clear();
  rounds_ = 0;
  kept_at_ = written_at_;
}

Lsn MemoryStore::tables_flushed_lsn() const {
  const Lock lock(mutex_);
  return kept_at_;
}

Result<void> MemoryStore::read_table(
    Table table, const std::function<bool(ByteView key, ByteView value)>& visit) const {
  const Lock lock(mutex_);
  for (const auto& [key, value] : tables_[index(table)]) {
    if (!visit(key, value)) break;
  }
  return {};
}

std::uint64_t MemoryStore::estimated_rows(Table table) const {
  const Lock lock(mutex_);
  return tables_[index(table)].size();
}

Result<TableRow> MemoryStore::find(Table table, ByteView key) const {
  const Lock lock(mutex_);
  const Rows& rows = tables_[index(table)];
  const auto behind = rows.upper_bound(std::string(key));
  if (behind == rows.begin()) return TableRow();
  return TableRow{table, std::prev(behind)->first, std::prev(behind)->second};
}

std::unique_ptr<TableSnapshot> MemoryStore::snapshot() const {
  const Lock lock(mutex_);
  return std::make_unique<MemorySnapshot>(tables_);
}

void MemoryStore::lose_power(std::size_t survivors) {
  const Lock lock(mutex_);
  while (unsynced_.size() > survivors) {
    undo(unsynced_.back());
    unsynced_.pop_back();
  }
  unsynced_.clear();
  undo_tables();
}

void MemoryStore::crash() {
  const Lock lock(mutex_);
  undo_tables();
}

std::size_t MemoryStore::unsynced() const {
  const Lock lock(mutex_);
  return unsynced_.size();
}

MemoryStore::Undo& MemoryStore::begin_write() {
  Undo& undo = unsynced_.emplace_back();
  undo.last_lsn = last_lsn_;
  return undo;
}

void MemoryStore::undo(const Undo& write) {
  for (std::size_t i = 0; i < write.appended; ++i) {
    bytes_ -= records_.back().size();
    records_.pop_back();
  }
  for (const std::string& record : write.cut) {
    bytes_ += record.size();
    records_.push_back(record);
  }
  for (auto record = write.trimmed.rbegin(); record != write.trimmed.rend(); ++record) {
    bytes_ += record->size();
    records_.push_front(*record);
  }
  last_lsn_ = write.last_lsn;
}

void MemoryStore::undo_tables() {
  for (auto row = old_rows_.rbegin(); row != old_rows_.rend(); ++row) {
    Rows& rows = tables_[index(row->table)];
    if (row->value) {
      rows[row->key] = *row->value;
    } else {
      rows.erase(row->key);
    }
  }
  old_rows_.clear();
  rounds_ = 0;
  written_at_ = kept_at_;
}

void MemoryStore::set_row(Table table, const std::string& key, std::optional<std::string> value) {
  Rows& rows = tables_[index(table)];
  const auto found = rows.find(key);
  if (found == rows.end()) {
    if (!value) return;
    old_rows_.push_back({table, key, std::nullopt});
    rows.emplace(key, std::move(*value));
    return;
  }
  old_rows_.push_back({table, key, std::move(found->second)});
  if (value) {
    found->second = std::move(*value);
  } else {
    rows.erase(found);
  }
}

}  // namespace tandemq
