#include "tests/unit/storage/store/samples.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <random>

#include <doctest/doctest.h>

namespace tandemq::tests {

TempDirectory::TempDirectory() : TempDirectory(std::filesystem::temp_directory_path()) {}

TempDirectory::TempDirectory(const std::string& parent)
    : path_((std::filesystem::path(parent) / "tandemq_store_XXXXXX").string()) {
  REQUIRE(mkdtemp(path_.data()) != nullptr);
}

TempDirectory::~TempDirectory() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

std::map<std::string, std::string> files_in(const std::string& directory) {
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    std::string& bytes = files[entry.path().filename()];
    bytes.resize(entry.file_size());
    std::ifstream(entry.path(), std::ios::binary).read(bytes.data(), std::ssize(bytes));
  }
  return files;
}

Record record_of(Lsn lsn, std::string bytes) {
  Record record;
  record.position.lsn = lsn;
  record.bytes = std::move(bytes);
  return record;
}

void append(Store& store, Lsn lsn, std::string bytes) {
  const Record record = record_of(lsn, std::move(bytes));
  store.append({&record, 1});
}

std::string noise(std::uint64_t seed, std::size_t size) {
  std::mt19937_64 random(seed);
  std::string bytes;
  bytes.reserve(size + sizeof(std::uint64_t));
  while (bytes.size() < size) Writer(bytes).u64(random());
  bytes.resize(size);
  return bytes;
}

RecordBytes cut_at_random(std::uint64_t seed, ByteView bytes, std::size_t piece_max) {
  std::mt19937_64 random(seed);
  std::vector<SharedBytes> pieces;
  for (; !bytes.empty(); bytes.remove_prefix(pieces.back().size()))
    pieces.emplace_back(std::string(bytes.substr(0, 1 + random() % piece_max)));
  return RecordBytes(std::move(pieces));
}

LogContent log_of(const Store& store) {
  LogContent content;
  const Result<void> read = store.read(store.first_lsn(), [&](Lsn lsn, ByteView bytes) {
    content.emplace_back(lsn, bytes);
    return true;
  });
  CHECK_MESSAGE(read.has_value(), (read ? "" : read.error().text));
  return content;
}

TableContent table_of(const Store& store, Table table) {
  TableContent content;
  const Result<void> read = store.read_table(table, [&](ByteView key, ByteView value) {
    content.emplace_back(key, value);
    return true;
  });
  CHECK_MESSAGE(read.has_value(), (read ? "" : read.error().text));
  return content;
}

TableContent rows_of(const TableSnapshot& snapshot, Table table) {
  TableContent content;
  const Result<void> read = snapshot.read(table, ByteView(), [&](ByteView key, ByteView value) {
    content.emplace_back(key, value);
    return true;
  });
  CHECK_MESSAGE(read.has_value(), (read ? "" : read.error().text));
  return content;
}

TableChanges put(Table table, std::string key, std::string value) {
  TableChanges changes;
  changes.puts.push_back({table, std::move(key), std::move(value)});
  return changes;
}

}  // namespace tandemq::tests
