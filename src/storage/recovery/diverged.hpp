// Diverged: data that this node had and the new primary lacks, saved before they are truncated or
// replaced. `tandemqctl diverged` lists, shows and replays them. Only an operator deletes them.
//
//   data.dir/diverged/diverged-TERM-LSN   the end of a log: a segment
//                                         (storage/recovery/segment.hpp)
//     TERM   the counter of the term of its last record
//     LSN    its first record
//   data.dir/diverged/data-TERM-LSN       everything, before a full sync: a backup
//     those of its last record             (storage/recovery/backup.hpp)
//
// A file gets its final name once it is complete. Any thread; one thread per DivergedReader.
#pragma once

#include "base/result.hpp"
#include "storage/journal/record.hpp"
#include "storage/store/rocks_store.hpp"

#include <cstdint>
#include <deque>
#include <fstream>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The endings of the files that accompany diverged data; see storage/recovery/set_aside.hpp.
inline constexpr std::string_view kNoteSuffix = ".note";
inline constexpr std::string_view kReplaySuffix = ".replay";
inline constexpr std::string_view kStateSuffix = ".state";

// Writes the log from `from` up to its end, `end`, to a new file, and returns the file's path.
// Creates the directory if necessary.
Result<std::string> export_diverged(const Store& store, Lsn from, const Position& end,
                                    const std::string& directory);
// A function that reads a log, like Store::read().
using LogReadFunction = std::function<Result<void>(Lsn, const std::function<bool(Lsn, ByteView)>&)>;
// Writes the records from `from` up to `end`, which `read_log` supplies, to a new file in the
// directory, and returns the file's path.
Result<std::string> export_diverged(const LogReadFunction& read_log, Lsn from, const Position& end,
                                    const std::string& directory);

// Saves the whole store, whose log ends at `end`, as a backup in the directory. The backup shares
// files with the store, so it needs little space at first. Does nothing if that backup exists. The
// store's owner may keep working meanwhile.
Result<void> save_diverged_store(const RocksStore& store, const Position& end,
                                 const std::string& directory, const std::string& node,
                                 Instant now);
// Returns the path at which save_diverged_store() saves the store whose log ends at `end`.
std::string diverged_store_path(const std::string& directory, const Position& end);

struct DivergedTail {
  bool is_full_copy = false;  // Whether this is a whole store, and not only a log tail.
  std::string name;           // The file name without the directory.
  std::uint64_t term = 0;
  Lsn first = 0;
  Lsn last = 0;
  std::uint64_t records = 0;
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;  // The size on disk.
  Instant first_at;         // The times when the first and the last record were sealed.
  Instant last_at;
  std::string damage;  // The read error, if any. The counts then cover only the part before it.
};

// Returns a summary of each saved log tail and store in the directory, sorted by term and first
// record. Returns an empty list if the directory does not exist.
Result<std::vector<DivergedTail>> list_diverged(const std::string& directory);
// Returns the path of a tail. Fails if `name` is not a valid name, or if no such tail exists.
Result<std::string> diverged_path(const std::string& directory, const std::string& name);
Result<void> delete_diverged(const std::string& directory, const std::string& name);

// Reads a tail one record at a time, so that its size does not matter. For a whole store it returns
// only the retained messages, one per record; `backup restore` recovers the sessions.
class DivergedReader {
 public:
  Result<void> open(const std::string& path);
  // Returns the next record, or nothing at the end. Fails if the file is damaged, and then the rest
  // cannot be read.
  Result<std::optional<OpenedRecord>> next();

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // Returns the file's size.

 private:
  Result<void> open_data();
  Result<std::string> read_bytes(std::uint64_t size);

  std::string path_;
  std::ifstream file_;
  std::uint64_t bytes_ = 0;
  std::uint64_t left_ = 0;  // The bytes that have yet to be read.
  Lsn first_ = 0;
  std::optional<Position> previous_;
  std::deque<OpenedRecord> retained_;  // The unread retained messages of a whole store.
};

}  // namespace tandemq
