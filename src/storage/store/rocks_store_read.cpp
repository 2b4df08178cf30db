// Reads the store, and can skip damage. An unreadable block hides its keys, so the next readable
// key is found by a binary search with seeks.
#include "storage/store/rocks_store.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "storage/store/read_failure.hpp"
#include "storage/store/rocks_store_options.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <rocksdb/db.h>

namespace tandemq {
namespace {

constexpr std::size_t kScanReadBytes = 128U << 10U;  // Otherwise each 4 KB block costs a pread().

// The number of bytes after the common prefix of two keys that the search distinguishes.
constexpr std::size_t kSearchBytes = 24;

using Rows = std::unique_ptr<rocksdb::Iterator>;
using NewRows = std::function<Rows()>;

// Uses a new iterator, because one that has hit a damaged block may report no error the second
// time.
bool readable_from(const NewRows& new_rows, ByteView key) {
  const Rows rows = new_rows();
  rows->Seek(slice(key));
  return rows->status().ok();
}

// Returns the smallest key above all keys that begin with `prefix`, or nothing if there is none.
std::optional<std::string> after_prefix(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') prefix.pop_back();
  if (prefix.empty()) return std::nullopt;
  prefix.back() = static_cast<char>(static_cast<std::uint8_t>(prefix.back()) + 1);
  return prefix;
}

// Returns the midpoint of two keys, which are treated as numbers of `size` base-256 digits.
std::string between(const std::string& low, const std::string& high, std::size_t size) {
  const auto digit = [](const std::string& key, std::size_t at) -> unsigned {
    return at < key.size() ? static_cast<std::uint8_t>(key[at]) : 0U;
  };
  std::vector<unsigned> sum(size + 1);
  for (std::size_t i = size; i > 0; --i) {
    const unsigned digits = digit(low, i - 1) + digit(high, i - 1) + sum[i];
    sum[i] = digits & 0xFFU;
    sum[i - 1] = digits >> 8U;
  }
  std::string half(size, '\0');
  for (std::size_t i = 0; i < size; ++i)
    half[i] = static_cast<char>(((sum[i] & 1U) << 7U) | (sum[i + 1] >> 1U));
  return half;
}

// Returns a readable key shortly after the unreadable key `low`. It searches in growing steps, and
// then bisects the last step. Rows between two damaged blocks may be missed.
std::optional<std::string> next_readable(const NewRows& rows, std::string low) {
  std::optional<std::string> high;
  for (std::size_t size = low.size(); size > 0; --size) {
    high = after_prefix(low.substr(0, size));
    if (!high || readable_from(rows, *high)) break;
    low = *high;
  }
  if (!high || *high == low) high = std::string(kSearchBytes, '\xff');  // After all keys.
  if (*high <= low || !readable_from(rows, *high)) return std::nullopt;
  const auto common = std::mismatch(low.begin(), low.end(), high->begin(), high->end()).first;
  const std::size_t size = static_cast<std::size_t>(common - low.begin()) + kSearchBytes;
  for (std::size_t bits = size * 8; bits > 0; --bits) {
    std::string half = between(low, *high, size);
    if (half <= low || half >= *high) break;
    (readable_from(rows, half) ? *high : low) = std::move(half);
  }
  return high;
}

tl::unexpected<Error> table_failure(DamageReport& damage, const std::string& message) {
  report_read_failure(damage, message);
  return failure(message, cause_of(message));
}

std::string unreadable(const std::string& family, ByteView from, const rocksdb::Status& status) {
  return fmt::format("{} cannot be read after key {}: {}", family, encode_hex(from),
                     status.ToString());
}

// Returns the compression ratio of the table's files.
double unpacked(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  rocksdb::TablePropertiesCollection files;
  std::uint64_t rows = 0;
  std::uint64_t packed = 0;
  if (db.GetPropertiesOfAllTables(family, &files).ok())
    for (const auto& [path, properties] : files) {
      rows += properties->raw_key_size + properties->raw_value_size;
      packed += properties->data_size;
    }
  return packed > 0 ? static_cast<double>(rows) / static_cast<double>(packed) : 1;
}

class RocksSnapshot final : public TableSnapshot {
 public:
  using Families = std::array<rocksdb::ColumnFamilyHandle*, kTableCount>;

  RocksSnapshot(rocksdb::DB& db, const Families& families, const TableInfo& size,
                DamageReport& damage)
      : db_(db), damage_(damage), families_(families), size_(size), snapshot_(db.GetSnapshot()) {}
  ~RocksSnapshot() override { db_.ReleaseSnapshot(snapshot_); }
  RocksSnapshot(const RocksSnapshot&) = delete;
  RocksSnapshot& operator=(const RocksSnapshot&) = delete;

  // Fails on damage even if the store skips it elsewhere, because a snapshot must be complete.
  Result<void> read(Table table, ByteView after,
                    const std::function<bool(ByteView key, ByteView value)>& visit) const override {
    ENSURE(table < Table::count, "there is such a table");
    rocksdb::ColumnFamilyHandle* const family = families_[static_cast<std::size_t>(table)];
    rocksdb::ReadOptions reading;
    reading.fill_cache = false;
    reading.snapshot = snapshot_;
    const Rows rows(db_.NewIterator(reading, family));
    rows->Seek(slice(after));
    if (rows->Valid() && view(rows->key()) == after) rows->Next();
    for (; rows->Valid(); rows->Next())
      if (!visit(view(rows->key()), view(rows->value()))) return {};
    if (rows->status().ok()) return {};
    return table_failure(damage_, unreadable(family->GetName(), after, rows->status()));
  }
  [[nodiscard]] std::uint64_t rows() const override { return size_.rows; }
  [[nodiscard]] std::uint64_t bytes() const override { return size_.bytes; }

 private:
  rocksdb::DB& db_;
  DamageReport& damage_;
  Families families_;
  TableInfo size_;
  const rocksdb::Snapshot* snapshot_;  // Owned.
};

}  // namespace

Result<void> RocksStore::read(Lsn from, const std::function<bool(Lsn, ByteView)>& visit) const {
  const std::uint64_t cuts = cuts_;
  Lsn next = from;
  Result<void> done = wal_->read(from, [&](Lsn lsn, ByteView record) {
    next = lsn + 1;
    return visit(lsn, record);
  });
  if (done) return done;
  const bool was_trimmed = next < std::max(first_lsn(), trimmed_before_.load());
  const bool was_cut = cuts % 2 == 1 || cuts != cuts_;
  if (!was_trimmed && !was_cut) report_read_failure(damage_, done.error().text);
  return done;
}

Result<void> RocksStore::read_table(
    Table of, const std::function<bool(ByteView key, ByteView value)>& visit) const {
  const Family family = table(of);
  std::string from;
  rocksdb::ReadOptions reading;
  reading.fill_cache = false;
  // A bad sector would fail the blocks that are read with it, and a repair must save those.
  if (!options_.skipped) reading.readahead_size = kScanReadBytes;
  const NewRows new_rows = [&] { return Rows(db_->NewIterator(reading, family)); };
  while (true) {
    const Rows rows = new_rows();
    std::string last;
    for (rows->Seek(slice(from)); rows->Valid(); rows->Next()) {
      if (!visit(view(rows->key()), view(rows->value()))) return {};
      if (options_.skipped) last = rows->key().ToString();
    }
    const rocksdb::Status status = rows->status();
    if (status.ok()) return {};
    if (!options_.skipped)
      return table_failure(damage_, unreadable(family->GetName(), from, status));
    if (!last.empty()) from = last + '\0';
    const std::optional<std::string> next = next_readable(new_rows, from);
    options_.skipped(fmt::format(
        "rows of table {} cannot be read, from key {}{} ({})", name(of), encode_hex(from),
        next ? " to " + encode_hex(*next) : " to the end", status.ToString()));
    if (!next) return {};
    from = *next;
  }
}

Result<void> RocksStore::read_summaries(
    ByteView from, const std::function<void(ByteView key, ByteView value)>& visit) const {
  rocksdb::ReadOptions reading;
  reading.fill_cache = false;
  reading.readahead_size = kScanReadBytes;
  const Rows rows(db_->NewIterator(reading, summaries()));
  for (rows->Seek(slice(from)); rows->Valid(); rows->Next())
    visit(view(rows->key()), view(rows->value()));
  if (rows->status().ok()) return {};
  return table_failure(damage_, unreadable("summaries", from, rows->status()));
}

std::uint64_t RocksStore::estimated_rows(Table table) const {
  return table_info(table).rows;
}

Result<TableRow> RocksStore::find(Table of, ByteView key) const {
  const Rows rows(db_->NewIterator(rocksdb::ReadOptions(), table(of)));
  rows->SeekForPrev(slice(key));
  if (!rows->status().ok()) {
    const std::string why =
        fmt::format("table {} cannot be read: {}", name(of), rows->status().ToString());
    report_read_failure(damage_, why);
    return failure(why);
  }
  if (!rows->Valid()) return TableRow();
  return TableRow{of, rows->key().ToString(), rows->value().ToString()};
}

std::unique_ptr<TableSnapshot> RocksStore::snapshot() const {
  RocksSnapshot::Families families{};
  TableInfo size;
  for (std::size_t i = 0; i < kTableCount; ++i) {
    const TableInfo info = table_info(static_cast<Table>(i));
    size.rows += info.rows;
    families[i] = table(static_cast<Table>(i));
    size.bytes +=
        static_cast<std::uint64_t>(static_cast<double>(info.bytes) * unpacked(*db_, families[i]));
  }
  return std::make_unique<RocksSnapshot>(*db_, families, size, damage_);
}

}  // namespace tandemq
