#include "storage/store/rocks_store.hpp"

#include "base/ensure.hpp"
#include "base/os/files.hpp"
#include "storage/state/summary_rows.hpp"
#include "storage/store/disk_failure.hpp"
#include "storage/store/read_failure.hpp"
#include "storage/store/rocks_store_options.hpp"

#include <algorithm>
#include <utility>

#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/write_batch.h>

namespace tandemq {
namespace {

// The overhead of a memtable entry, in addition to its key and value.
constexpr std::uint64_t kEntryBytes = 64;

// Greater than any key of a table that begins with an id; topics are text, and text has no 0xFF.
const rocksdb::Slice kEnd("\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff", 16);

void ensure_written(const rocksdb::Status& status) {
  if (!status.ok()) exit_on_disk_failure(status.ToString());
}

// Returns the row with the empty key among the summaries.
std::string summaries_mark(MessageId from, const Position& at) {
  std::string mark = message_key(from);
  Writer writer(mark);
  writer.u64(at.lsn);
  writer.u64(at.chain);
  writer.u8(kSummaryFormat);
  return mark;
}

}  // namespace

RocksStore::RocksStore(RocksOptions options)
    : options_(std::move(options)), batch_(std::make_unique<rocksdb::WriteBatch>()) {}

RocksStore::~RocksStore() {
  for (const Family family : families_) db_->DestroyColumnFamilyHandle(family);
}

void RocksStore::trim(Lsn before) {
  trimmed_before_ = std::max(trimmed_before_.load(), std::min(before, last_lsn() + 1));
  wal_->trim(before);
}

void RocksStore::cut(Lsn from) {
  ++cuts_;
  if (const Result<void> done = wal_->cut(from); !done) damage_.report(done.error().text);
  trimmed_before_ = first_lsn();
  ++cuts_;
}

void RocksStore::flush_tables() {
  sync();
  ensure_written(db_->Flush(rocksdb::FlushOptions(), families_));
  unflushed_bytes_ = 0;
  // The records after the tables' position count towards the next flush. Their size is an estimate.
  const std::uint64_t appended = wal_->appended_bytes();
  const Lsn last = std::max<Lsn>(last_lsn(), written_lsn_);
  const Lsn records = last - std::min<Lsn>(flushed_lsn_, written_lsn_);
  const std::uint64_t record_bytes = (appended - wal_bytes_at_flush_) / std::max<Lsn>(records, 1);
  wal_bytes_at_flush_ = appended - (last - written_lsn_) * record_bytes;
  flushed_lsn_ = written_lsn_;
}

// A deletion frees space only when it is flushed, and then compacted with the row that it deletes.
// table_options() triggers that compaction for files with many deletions.
void RocksStore::reclaim() {
  wal_->reclaim();
  if (unflushed_bytes_ > 0) flush_tables();
}

void RocksStore::write_tables(const TableChanges& changes) {
  pause_compactions_while_damaged();
  if (wal_->synced_lsn() < changes.at.lsn) sync();
  mark_summaries(changes.at);
  for (const TableKey& row : changes.deletes) {
    batch_->Delete(table(row.table), slice(row.key));
    if (row.table == Table::messages) batch_->Delete(summaries(), slice(row.key));
  }
  for (const KeptMessages& kept : changes.kept) {
    const std::string key = message_key(kept.row);
    rocksdb::PinnableSlice value;
    const rocksdb::Status read =
        db_->Get(rocksdb::ReadOptions(), table(Table::messages), slice(key), &value);
    // A row that cannot be read keeps all its messages. The next start removes the unused ones.
    if (read.ok()) {
      put_row(Table::messages, key, keep_messages(kept, view(value)));
    } else if (!read.IsNotFound()) {
      report_read_failure(damage_, "table messages cannot be read: " + read.ToString());
    }
  }
  for (const TableRow& row : changes.puts) put_row(row.table, row.key, row.value);
  for (const std::vector<MessageRef>& messages : changes.messages) {
    const TableRow row = message_row(messages);
    put_row(row.table, row.key, row.value);
  }
  unflushed_bytes_ += batch_->GetDataSize() + batch_->Count() * kEntryBytes;
  rocksdb::WriteOptions writing;
  writing.disableWAL = true;
  ensure_written(db_->Write(writing, batch_.get()));
  batch_->Clear();
  written_lsn_ = changes.at.lsn;
  has_summaries_ = true;
  const bool much =
      unflushed_bytes_ >= options_.memtable_bytes ||
      wal_->appended_bytes() - wal_bytes_at_flush_ >= 2 * options_.wal_segment_bytes ||
      written_lsn_ - flushed_lsn_ >= kReplayRecords;
  if (much) flush_tables();
}

void RocksStore::put_row(Table of, ByteView key, ByteView value) {
  batch_->Put(table(of), slice(key), slice(value));
  if (of == Table::messages)
    batch_->Put(summaries(), slice(key), slice(summarise_message_row(key, value)));
}

// Without current summaries, the existing rows stay without them, and new rows get them.
void RocksStore::open_summaries(const TablesMeta& meta) {
  std::string mark;
  const bool is_found = db_->Get(rocksdb::ReadOptions(), summaries(), "", &mark).ok();
  const auto from = static_cast<MessageId>(Reader(mark).u64());
  has_summaries_ = is_found && mark == summaries_mark(from, meta.position);
  summarised_from_ = has_summaries_ ? from : meta.next_message_id;
}

void RocksStore::mark_summaries(const Position& at) {
  if (!has_summaries_) batch_->DeleteRange(summaries(), "", kEnd);
  batch_->Put(summaries(), "", slice(summaries_mark(summarised_from_, at)));
}

std::optional<std::string> RocksStore::summarised_from() const {
  return has_summaries_ ? std::optional(message_key(summarised_from_)) : std::nullopt;
}

// Copies the tables first, so that the copy of the log reaches at least to their position.
Result<void> RocksStore::checkpoint(const std::string& directory) const {
  const auto log = wal_->hold();
  rocksdb::Checkpoint* made = nullptr;
  rocksdb::Status status = rocksdb::Checkpoint::Create(db_.get(), &made);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(made);
  if (status.ok()) status = checkpoint->CreateCheckpoint(directory);
  if (status.ok()) return wal_->copy_to(directory);
  return failure("the store cannot be copied to {}: {}", directory, status.ToString());
}

StoreInfo RocksStore::info() const {
  StoreInfo info;
  info.first_lsn = first_lsn();
  info.last_lsn = last_lsn();
  info.log_bytes = log_bytes();
  for (std::size_t i = 0; i < kTableCount; ++i) info.tables[i] = table_info(static_cast<Table>(i));
  info.disk_bytes = directory_bytes(options_.directory);
  return info;
}

RocksStore::Family RocksStore::table(Table table) const {
  ENSURE(table < Table::count, "there is such a table");
  return families_[1 + static_cast<std::size_t>(table)];
}

TableInfo RocksStore::table_info(Table of) const {
  TableInfo info;
  rocksdb::SizeApproximationOptions sizes;
  sizes.include_memtables = true;
  const rocksdb::Range all(rocksdb::Slice(), kEnd);
  db_->GetIntProperty(table(of), rocksdb::DB::Properties::kEstimateNumKeys, &info.rows);
  if (!db_->GetApproximateSizes(sizes, table(of), &all, 1, &info.bytes).ok()) info.bytes = 0;
  return info;
}

}  // namespace tandemq
