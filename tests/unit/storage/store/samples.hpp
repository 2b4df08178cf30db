// Support for the store tests: a temporary directory, sample records and rows, and read helpers.
#pragma once

#include "storage/store/store.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace tandemq::tests {

class TempDirectory {
 public:
  TempDirectory();
  explicit TempDirectory(const std::string& parent);
  ~TempDirectory();
  TempDirectory(const TempDirectory&) = delete;
  TempDirectory& operator=(const TempDirectory&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_;
};

using LogContent = std::vector<std::pair<Lsn, std::string>>;
using TableContent = std::vector<std::pair<std::string, std::string>>;

// Returns the content of each file in a directory, by name.
std::map<std::string, std::string> files_in(const std::string& directory);

Record record_of(Lsn lsn, std::string bytes);
void append(Store& store, Lsn lsn, std::string bytes);
// `size` bytes that no compression shortens and that differ from seed to seed.
std::string noise(std::uint64_t seed, std::size_t size);
// Returns the bytes in pieces of 1 to `piece_max` bytes, whose sizes depend only on the seed.
RecordBytes cut_at_random(std::uint64_t seed, ByteView bytes, std::size_t piece_max);

// These expect every read to succeed.
LogContent log_of(const Store& store);
TableContent table_of(const Store& store, Table table);
TableContent rows_of(const TableSnapshot& snapshot, Table table);

TableChanges put(Table table, std::string key, std::string value);

}  // namespace tandemq::tests
