#include "storage/store/rocks_store.hpp"

#include "storage/store/read_failure.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

using tests::append;
using tests::LogContent;
using tests::noise;
using tests::put;
using tests::table_of;
using tests::TempDirectory;

RocksOptions options_of(const std::string& directory) {
  RocksOptions options;
  options.directory = directory;
  return options;
}

std::unique_ptr<RocksStore> opened(RocksOptions options) {
  auto store = RocksStore::open(std::move(options));
  REQUIRE_MESSAGE(store.has_value(), (store ? "" : store.error().text));
  return std::move(*store);
}

std::unique_ptr<RocksStore> opened(const std::string& directory) {
  return opened(options_of(directory));
}

// A store that keeps what it is told of damage in `told`.
std::unique_ptr<RocksStore> opened_for_repair(const std::string& directory,
                                              std::vector<std::string>& told) {
  RocksOptions options = options_of(directory);
  options.skipped = [&](const std::string& sentence) { told.push_back(sentence); };
  return opened(options);
}

std::string open_error(RocksOptions options) {
  const auto store = RocksStore::open(std::move(options));
  REQUIRE_FALSE(store.has_value());
  return store.error().text;
}

bool says(const std::string& text, const std::string& words) {
  return text.find(words) != std::string::npos;
}

bool any_says(const std::vector<std::string>& told, const std::string& words) {
  return std::any_of(told.begin(), told.end(),
                     [&](const std::string& sentence) { return says(sentence, words); });
}

std::vector<fs::path> files_with(const std::string& directory, const std::string& extension) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(directory))
    if (entry.path().extension() == extension) files.push_back(entry.path());
  std::sort(files.begin(), files.end());
  return files;
}

fs::path largest_with(const std::string& directory, const std::string& extension) {
  const std::vector<fs::path> files = files_with(directory, extension);
  const auto smaller = [](const fs::path& a, const fs::path& b) {
    return fs::file_size(a) < fs::file_size(b);
  };
  const auto largest = std::max_element(files.begin(), files.end(), smaller);
  REQUIRE(largest != files.end());
  return *largest;
}

void flip_byte(const fs::path& path, std::uintmax_t at) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekg(static_cast<std::streamoff>(at));
  const int byte = file.get();
  file.seekp(static_cast<std::streamoff>(at));
  file.put(static_cast<char>(byte ^ 0x55));
  REQUIRE(file.good());
}

std::string row_key(std::uint32_t number) {
  std::string key;
  Writer(key).u32(number);
  return key;
}

TableChanges tables_at(Lsn lsn) {
  TableChanges changes;
  changes.at.lsn = lsn;
  changes.puts.push_back(tables_meta_row({changes.at, MessageId{1}, {}}));
  return changes;
}

// Rows 0, 1, 2, ... of a table, of about 200 bytes; in a file once the store was reopened.
void write_rows(Store& store, Table table, std::uint32_t count) {
  TableChanges changes;
  for (std::uint32_t i = 0; i < count; ++i)
    changes.puts.push_back({table, row_key(i), noise(i, 200)});
  store.write_tables(changes);
}

}  // namespace

TEST_CASE("what was written is there after a reopen, and the log goes on") {
  const TempDirectory directory;
  {
    const auto store = opened(directory.path());
    for (Lsn lsn = 1; lsn <= 100; ++lsn) append(*store, lsn, std::to_string(lsn));
    store->write_tables(put(Table::meta, "state", "here"));
    store->cut(91);
  }
  const auto store = opened(directory.path());
  CHECK(store->first_lsn() == 1);
  CHECK(store->last_lsn() == 90);
  CHECK(store->log_bytes() == 9 + 81 * 2);
  CHECK(tests::log_of(*store).back() == LogContent::value_type{90, "90"});
  CHECK(table_of(*store, Table::meta).size() == 1);
  append(*store, 91, "another");
  CHECK(tests::log_of(*store).size() == 91);
}

TEST_CASE("a damaged block of a table is an error that names it; in repair the rest is read") {
  const TempDirectory directory;
  write_rows(*opened(directory.path()), Table::queue, 2'000);
  opened(directory.path());
  flip_byte(largest_with(directory.path(), ".sst"), 100'000);
  {
    const auto store = opened(directory.path());
    const Result<void> read =
        store->read_table(Table::queue, [](ByteView, ByteView) { return true; });
    REQUIRE_FALSE(read.has_value());
    CHECK(says(read.error().text, "queue cannot be read after key "));
    CHECK(read.error().cause == Error::Cause::damage);
    std::size_t seen = 0;
    const Result<void> of_snapshot =
        store->snapshot()->read(Table::queue, row_key(0), [&](ByteView, ByteView) {
          ++seen;
          return true;
        });
    REQUIRE_FALSE(of_snapshot.has_value());
    CHECK(says(of_snapshot.error().text, "queue cannot be read after key 00000000: "));
    CHECK(of_snapshot.error().cause == Error::Cause::damage);
    CHECK(seen > 0);
    for (const std::uint32_t i : {0U, 1'999U})
      CHECK(store->find(Table::queue, row_key(i))->value == noise(i, 200));
  }
  std::vector<std::string> told;
  const auto store = opened_for_repair(directory.path(), told);
  const tests::TableContent rows = table_of(*store, Table::queue);
  REQUIRE(told.size() == 1);
  CHECK(says(told[0], "rows of table queue cannot be read, from key 0000"));
  CHECK(rows.size() < 2'000);
  CHECK(rows.size() > 1'950);
  CHECK(rows.back().first == row_key(1'999));
  for (const auto& [key, value] : rows) CHECK(value == noise(Reader(key).u32(), 200));
  const auto all = [](ByteView, ByteView) { return true; };
  CHECK_FALSE(store->snapshot()->read(Table::queue, ByteView(), all));  // It skips nothing.
}

TEST_CASE("a row in a damaged block is an error and a damage report, not an absent row") {
  const TempDirectory directory;
  write_rows(*opened(directory.path()), Table::queue, 2'000);
  flip_byte(largest_with(directory.path(), ".sst"), 100'000);
  const auto store = opened(directory.path());
  std::size_t failed = 0;
  for (std::uint32_t i = 0; i < 2'000; ++i) {
    const Result<TableRow> row = store->find(Table::queue, row_key(i));
    failed += row ? 0U : 1U;
    if (row) CHECK(row->key == row_key(i));
  }
  CHECK(failed > 0);
  CHECK(says(store->damage().message(), "table queue cannot be read: "));
}

TEST_CASE("a compaction that meets damage reports it, and the store still takes writes") {
  const TempDirectory directory;
  write_rows(*opened(directory.path()), Table::queue, 2'000);
  flip_byte(largest_with(directory.path(), ".sst"), 100'000);
  const auto store = opened(directory.path());
  for (int round = 0; round < 6; ++round) {
    write_rows(*store, Table::queue, 10);
    store->flush_tables();
  }
  while (!store->damage().found()) std::this_thread::yield();
  CHECK(says(store->damage().message(), "a compaction cannot read the tables"));
  store->write_tables(tables_at(7));
  store->flush_tables();
  CHECK(store->tables_flushed_lsn() == 7);
}

TEST_CASE("a scrub reads the log, the tables and the MANIFEST, and names a damaged file") {
  const TempDirectory directory;
  const auto store = opened(directory.path());
  for (Lsn lsn = 1; lsn <= 100; ++lsn) append(*store, lsn, noise(lsn, 1'000));
  write_rows(*store, Table::queue, 2'000);
  store->flush_tables();
  std::uint64_t bytes = 0;
  const auto count = [&bytes](std::uint64_t more) { return (bytes += more) > 0; };
  CHECK(store->scrub(count));
  CHECK(bytes >= 100 * 1'000 + 2'000 * 200);
  CHECK_FALSE(store->scrub([](std::uint64_t more) { return more <= 1'000; }));  // In a table file.
  CHECK_FALSE(store->damage().found());
  std::string prefix;
  std::string expected;
  SUBCASE("a table file") {
    prefix = largest_with(directory.path(), ".sst").filename();
    expected = ".sst cannot be read";
  }
  SUBCASE("the log") {
    prefix = "records-";
    expected = "record";
  }
  SUBCASE("the MANIFEST") {
    prefix = "MANIFEST-";
    expected = "MANIFEST";
  }
  for (const auto& entry : fs::directory_iterator(directory.path()))
    if (entry.path().filename().string().starts_with(prefix))
      flip_byte(entry.path(), entry.file_size() / 2);
  CHECK_FALSE(store->scrub(count));
  CHECK(says(store->damage().message(), expected));
  CHECK_FALSE(says(store->damage().message(), "--repair"));
}

TEST_CASE("a scrub does not report a log that is appended to, trimmed or cut meanwhile") {
  const TempDirectory directory;
  RocksOptions options = options_of(directory.path());
  options.wal_segment_bytes = 10'000;
  const auto store = opened(options);
  for (Lsn lsn = 1; lsn <= 100; ++lsn) append(*store, lsn, noise(lsn, 1'000));
  std::function<void()> change;
  SUBCASE("appended to") {
    change = [&store] { append(*store, 101, "more"); };
  }
  SUBCASE("trimmed") {
    change = [&store] { store->trim(70); };
  }
  SUBCASE("cut") {
    change = [&store] { store->cut(15); };
  }
  CHECK(store->scrub([&change](std::uint64_t) {
    if (change) std::exchange(change, nullptr)();
    return true;
  }));
  CHECK_FALSE(store->damage().found());
}

TEST_CASE("running out of files is no damage, and a clean scrub does not clear a later report") {
  DamageReport damage;
  report_read_failure(damage, "IO error: 000012.sst: Too many open files");
  CHECK_FALSE(damage.found());
  report_read_failure(damage, "IO error: 000012.sst: Input/output error");
  damage.clear(0);
  CHECK(damage.found());
  damage.clear(damage.count());
  CHECK_FALSE(damage.found());
}

TEST_CASE("a snapshot keeps its rows while the files that hold them are merged and dropped") {
  const TempDirectory directory;
  const auto store = opened(directory.path());
  write_rows(*store, Table::queue, 2'000);
  store->reclaim();
  const std::unique_ptr<TableSnapshot> snapshot = store->snapshot();
  CHECK(snapshot->rows() == 2'000);
  CHECK(snapshot->bytes() > 2'000 * 50);  // About: files that are half merged count less.
  for (int round = 0; round < 3; ++round) {
    TableChanges gone;
    for (std::uint32_t i = 0; i < 2'000; ++i) gone.deletes.push_back({Table::queue, row_key(i)});
    store->write_tables(gone);
    store->reclaim();
  }
  CHECK(table_of(*store, Table::queue).empty());
  const tests::TableContent rows = tests::rows_of(*snapshot, Table::queue);
  REQUIRE(rows.size() == 2'000);
  for (const auto& [key, value] : rows) CHECK(value == noise(Reader(key).u32(), 200));
}

TEST_CASE("in repair every sound block is read, whichever blocks are damaged") {
  const TempDirectory directory;
  write_rows(*opened(directory.path()), Table::queue, 1'000);
  opened(directory.path());
  const fs::path file = largest_with(directory.path(), ".sst");
  const std::size_t rows_size = 1'000 * 205;  // Behind them are the index and the properties.
  for (const std::vector<std::size_t>& places :
       {std::vector<std::size_t>{10}, {rows_size - 100}, {10, 9'000}, {50'000, 100'000, 150'000}}) {
    for (const std::size_t at : places) flip_byte(file, at);
    std::vector<std::string> told;
    const tests::TableContent rows =
        table_of(*opened_for_repair(directory.path(), told), Table::queue);
    CHECK(told.size() == places.size());
    CHECK(rows.size() >= 1'000 - 22 * places.size());  // A block has about 20 rows.
    CHECK(rows.size() < 1'000);
    for (const std::size_t at : places) flip_byte(file, at);
  }
}

TEST_CASE("a store that lost a file is rebuilt from the others in repair") {
  const TempDirectory directory;
  {
    const auto store = opened(directory.path());
    write_rows(*store, Table::queue, 1'000);
    write_rows(*store, Table::sessions, 300);
    for (Lsn lsn = 1; lsn <= 10; ++lsn) append(*store, lsn, "record");
  }
  opened(directory.path());
  SUBCASE("its largest one") {
    fs::remove(largest_with(directory.path(), ".sst"));
  }
  SUBCASE("the list of all files") {
    for (const auto& entry : fs::directory_iterator(directory.path()))
      if (says(entry.path().filename(), "MANIFEST")) fs::remove(entry.path());
  }
  SUBCASE("the name of that list") {
    fs::remove(directory.path() + "/CURRENT");
  }
  const auto refused = RocksStore::open(options_of(directory.path()));
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().cause == Error::Cause::damage);
  std::vector<std::string> told;
  {
    const auto store = opened_for_repair(directory.path(), told);
    CHECK(any_says(told, "is rebuilt from the files that can be read"));
    CHECK(table_of(*store, Table::sessions).size() == 300);
    CHECK(tests::log_of(*store).size() == 10);
  }
  CHECK(tests::log_of(*opened(directory.path())).size() == 10);
}

TEST_CASE("a store belongs to one process, has a place, and says what is wrong with it") {
  const TempDirectory directory;
  const auto store = opened(directory.path() + "/store");
  CHECK(says(open_error(options_of(directory.path() + "/store")), "is in use by another process"));
  RocksOptions options = options_of(directory.path() + "/nowhere");
  options.create_if_missing = false;
  CHECK(says(open_error(options), "there is no store in " + directory.path() + "/nowhere"));
  std::ofstream(directory.path() + "/file") << "not a directory";
  CHECK(says(open_error(options_of(directory.path() + "/file")), "cannot be opened"));
  CHECK(says(open_error(options_of(directory.path() + "/no/parent")), "its parent must exist"));
}

TEST_CASE("a copy that is made while others write has a log that leads on from its tables") {
  const TempDirectory directory;
  RocksOptions options = options_of(directory.path() + "/store");
  options.wal_segment_bytes = 2'000;  // So that segments are deleted during the copies.
  const auto store = opened(options);
  write_rows(*store, Table::queue, 100);
  std::atomic<Lsn> appended = 0;
  std::atomic<bool> copied = false;
  std::thread log([&] {
    for (Lsn lsn = 1; !copied || lsn <= 100; ++lsn) {
      append(*store, lsn, std::to_string(lsn));
      store->trim(store->tables_flushed_lsn());
      appended = lsn;
    }
  });
  std::thread tables([&] {
    while (!copied) {
      store->write_tables(tables_at(appended));
      store->flush_tables();
    }
  });
  while (appended < 10) std::this_thread::yield();
  std::map<std::string, Result<void>> copies;
  for (int number = 0; number < 20; ++number) {
    const std::string path = directory.path() + "/copy" + std::to_string(number);
    copies[path] = store->checkpoint(path);
  }
  copied = true;
  log.join();
  tables.join();
  for (const auto& [path, done] : copies) {
    const std::string error = done ? "" : done.error().text;
    REQUIRE(error == "");
    CHECK_FALSE(store->checkpoint(path).has_value());
    const auto copy = opened(path);
    CHECK(table_of(*copy, Table::queue).size() == 100);
    CHECK(copy->tables_flushed_lsn() <= copy->last_lsn());
    CHECK(copy->first_lsn() <= copy->tables_flushed_lsn() + 1);
    for (const auto& [lsn, bytes] : tests::log_of(*copy)) CHECK(bytes == std::to_string(lsn));
  }
}

TEST_CASE("a crash takes the tables back to tables_flushed_lsn(), and the log has the rest") {
  const TempDirectory directory;
  const auto store = opened(directory.path() + "/store");
  const auto crashed = [&] {  // The state that a killed process leaves.
    fs::remove_all(directory.path() + "/crashed");
    fs::copy(directory.path() + "/store", directory.path() + "/crashed");
    return opened(directory.path() + "/crashed");
  };
  Lsn lsn = 1;
  for (; lsn <= 10; ++lsn) append(*store, lsn, "record");
  store->write_tables(tables_at(10));
  CHECK(store->tables_flushed_lsn() == 0);
  CHECK(crashed()->tables_flushed_lsn() == 0);
  CHECK(table_of(*store, Table::meta).size() == 1);
  store->flush_tables();
  CHECK(store->tables_flushed_lsn() == 10);
  CHECK(crashed()->tables_flushed_lsn() == 10);

  // Without flush_tables() they get there when this much of the log would have to be replayed.
  const std::string bytes(2 * Wal::kSegmentBytes / 8, 'x');
  for (int i = 0; i < 8; ++i) append(*store, lsn++, bytes);
  store->write_tables(tables_at(lsn - 1));
  while (store->tables_flushed_lsn() == 10) std::this_thread::yield();
  CHECK(store->tables_flushed_lsn() == 18);
  CHECK(crashed()->tables_flushed_lsn() == 18);
  CHECK(crashed()->last_lsn() == 18);
}

TEST_CASE("a late round of the tables does not keep the newer log from being trimmed") {
  for (Lsn late = 1; late <= 100; late += 11) {
    CAPTURE(late);
    const TempDirectory directory;
    RocksOptions options = options_of(directory.path());
    options.wal_segment_bytes = 10'000;
    const auto store = opened(options);
    for (Lsn lsn = 1; lsn <= 100; ++lsn) append(*store, lsn, noise(lsn, 1'000));
    store->write_tables(tables_at(late));
    store->write_tables(tables_at(100));
    CHECK(store->tables_flushed_lsn() == (late <= 80 ? 100 : late));  // Two segments hold 20.
  }
}

TEST_CASE("the stats of a store are about right") {
  const TempDirectory directory;
  {
    const auto store = opened(directory.path());
    write_rows(*store, Table::queue, 1'000);
    append(*store, 1, "record");
  }
  const auto store =
      opened(directory.path());  // RocksDB only guesses the size of what is in no file.
  const StoreInfo info = store->info();
  CHECK(info.first_lsn == 1);
  CHECK(info.last_lsn == 1);
  CHECK(info.log_bytes == 6);
  const TableInfo& queue = info.tables[static_cast<std::size_t>(Table::queue)];
  CHECK(queue.rows == 1'000);
  CHECK(queue.bytes > 100'000);
  CHECK(queue.bytes < 1'000'000);
  CHECK(info.tables[static_cast<std::size_t>(Table::wills)].rows == 0);
  CHECK(info.disk_bytes > 200'000);
}

}  // namespace tandemq
