#include "replication/snapshot.hpp"

#include "base/checksum.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr auto kFirstTable = static_cast<Table>(1);  // Meta is 0, and comes last.

Table after(Table table) {
  const auto next = static_cast<std::size_t>(table) + 1;
  return next < kTableCount ? static_cast<Table>(next) : Table::meta;
}

// Returns whether rows of `table` may follow those of `before`.
bool in_order(Table before, Table table) {
  return table < Table::count && table != Table::meta && table >= before;
}

std::uint64_t checksum_of(std::uint64_t before, const SnapshotRows& piece) {
  for (const auto& [key, value] : piece.rows)
    before = snapshot_checksum(before, piece.table, key, value);
  return before;
}

}  // namespace

// ---------------------------------------------------------------- SnapshotSource

SnapshotSource::SnapshotSource(std::uint64_t snapshot, std::unique_ptr<TableSnapshot> view)
    : snapshot_(snapshot), view_(std::move(view)), table_(kFirstTable) {
  marks_.push_back({table_, checksum(last_key_), 0, 0});
}

Result<SnapshotSource> SnapshotSource::open(std::uint64_t snapshot,
                                            std::unique_ptr<TableSnapshot> view) {
  SnapshotSource source(snapshot, std::move(view));
  TRY(read, source.read_meta());
  return source;
}

Result<void> SnapshotSource::read_meta() {
  bool any = false;
  const Result<void> read = view_->read(Table::meta, ByteView(), [&](ByteView key, ByteView value) {
    meta_ = {Table::meta, std::string(key), std::string(value)};
    return !std::exchange(any, true);
  });
  if (!read) return read;
  if (!any) return failure("there is no snapshot of a store whose tables were never written");
  const Result<TablesMeta> at = read_tables_meta(meta_.key, meta_.value);
  if (!at) return failure("the meta row cannot be read: " + at.error().text);
  at_ = at->position;
  return {};
}

SnapshotBegin SnapshotSource::begin() const {
  SnapshotBegin begin;
  begin.snapshot = snapshot_;
  begin.at = at_;
  begin.rows = view_->rows();
  begin.bytes = view_->bytes();
  begin.resumed = resumed_;
  return begin;
}

bool SnapshotSource::resume(const SnapshotProgress& progress) {
  if (progress.snapshot != snapshot_) return false;
  const auto mark =
      std::lower_bound(marks_.begin(), marks_.end(), progress.rows,
                       [](const Mark& piece, std::uint64_t rows) { return piece.rows < rows; });
  const bool known = mark != marks_.end() && mark->rows == progress.rows &&
                     mark->table == progress.table && mark->key == checksum(progress.last_key);
  if (!known) return false;
  resumed_ = true;
  at_end_ = false;
  table_ = progress.table;
  last_key_ = progress.last_key;
  rows_ = mark->rows;
  checksum_ = mark->checksum;
  marks_.erase(mark + 1, marks_.end());
  return true;
}

Result<std::optional<SnapshotRows>> SnapshotSource::next(std::uint64_t bytes_max) {
  while (table_ != Table::meta) {
    SnapshotRows piece;
    piece.table = table_;
    std::uint64_t bytes = 0;
    const Result<void> read = view_->read(table_, last_key_, [&](ByteView key, ByteView value) {
      piece.rows.emplace_back(key, value);
      bytes += key.size() + value.size();
      return bytes < bytes_max;
    });
    if (!read) return tl::unexpected(read.error());
    if (!piece.rows.empty()) {
      count(piece);
      last_key_ = piece.rows.back().first;
      marks_.push_back({table_, checksum(last_key_), rows_, checksum_});
      return piece;
    }
    table_ = after(table_);
    last_key_.clear();
  }
  if (at_end_) return std::nullopt;
  return last_piece();
}

SnapshotRows SnapshotSource::last_piece() {
  SnapshotRows piece;
  piece.table = Table::meta;
  piece.rows.emplace_back(meta_.key, meta_.value);
  count(piece);
  at_end_ = true;
  return piece;
}

void SnapshotSource::count(const SnapshotRows& piece) {
  rows_ += piece.rows.size();
  checksum_ = checksum_of(checksum_, piece);
}

SnapshotEnd SnapshotSource::end() const {
  ENSURE(at_end_, "a snapshot ends after its last row");
  return {rows_, checksum_};
}

// ---------------------------------------------------------------- SnapshotTarget

SnapshotTarget::SnapshotTarget(Store& store, const SnapshotBegin& begin)
    : store_(store), begin_(begin), table_(kFirstTable) {
  count_rows_of_store();
  ENSURE(begin.resumed || rows_ == 0, "a new snapshot goes into an empty store");
}

void SnapshotTarget::count_rows_of_store() {
  for (Table table = kFirstTable; table != Table::meta && readable_; table = after(table)) {
    readable_ = store_.read_table(table, [&](ByteView key, ByteView value) {
      table_ = table;
      last_key_ = key;
      ++rows_;
      checksum_ = snapshot_checksum(checksum_, table, key, value);
      return true;
    });
  }
}

Result<void> SnapshotTarget::write(const SnapshotRows& rows) {
  if (!readable_) return readable_;
  if (const std::string why = defect_in(rows); !why.empty())
    return failure("the snapshot cannot be stored: " + why);
  if (rows.table == Table::meta) return keep_meta(rows);
  TableChanges changes;
  changes.at = begin_.at;
  for (const auto& [key, value] : rows.rows) changes.puts.push_back({rows.table, key, value});
  store_.write_tables(changes);
  table_ = rows.table;
  last_key_ = rows.rows.back().first;
  rows_ += rows.rows.size();
  checksum_ = checksum_of(checksum_, rows);
  return {};
}

Result<void> SnapshotTarget::keep_meta(const SnapshotRows& rows) {
  const auto& [key, value] = rows.rows.front();
  const Result<TablesMeta> at = read_tables_meta(key, value);
  if (rows.rows.size() > 1 || !at || at->position != begin_.at)
    return failure("the snapshot cannot be stored: its last row does not match its position");
  meta_ = {Table::meta, key, value};
  return {};
}

std::string SnapshotTarget::defect_in(const SnapshotRows& rows) const {
  if (rows.rows.empty()) return "a piece has no rows";
  if (meta_ && rows.table != Table::meta) return "rows follow the last one";
  if (rows.table != Table::meta && !in_order(table_, rows.table))
    return "its tables are not in order";
  const std::string none;
  const std::string* before = rows.table == table_ ? &last_key_ : &none;
  for (const auto& [key, value] : rows.rows) {
    if (key <= *before) return fmt::format("rows of table {} out of order", name(rows.table));
    const Result<ByteView> fields = open_row(rows.table, key, value);
    if (!fields) return fmt::format("a row of table {}: {}", name(rows.table), fields.error().text);
    before = &key;
  }
  return {};
}

Result<void> SnapshotTarget::finish(const SnapshotEnd& end) {
  if (!readable_) return readable_;
  const std::uint64_t rows = rows_ + (meta_ ? 1 : 0);
  if (!meta_ || rows != end.rows)
    return failure("the snapshot is incomplete: expected {} rows, received {}{}", end.rows, rows,
                   meta_ ? "" : ", without the last one");
  if (snapshot_checksum(checksum_, Table::meta, meta_->key, meta_->value) != end.checksum)
    return failure("the snapshot is not the one that was sent: its checksum differs");
  TableChanges changes;
  changes.at = begin_.at;
  changes.puts.push_back(*meta_);
  store_.write_tables(changes);
  store_.flush_tables();
  return {};
}

SnapshotProgress SnapshotTarget::progress() const {
  return {begin_.snapshot, table_, last_key_, rows_};
}

}  // namespace tandemq
