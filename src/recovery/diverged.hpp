// Diverged: data that this node had and the new primary lacks, saved before they are truncated or
// replaced. `tandemqctl diverged` lists, shows and replays them. Only an operator deletes them.
//
//   data.dir/diverged/diverged-TERM-LSN   the end of a log: a segment (recovery/segment.hpp)
//     TERM   the counter of the term of its last record
//     LSN    its first record
//   data.dir/diverged/data-TERM-LSN       everything, before a full sync: a backup
//     both of its last record             (recovery/backup.hpp)
//
// A file gets its final name once it is complete. Any thread; one thread per DivergedReader.
#pragma once

#include "base/result.hpp"
#include "journal/record.hpp"
#include "store/rocks_store.hpp"

#include <cstdint>
#include <deque>
#include <fstream>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// The records of the log from `from` on, in a new file of the directory, which is made if it is not
// there: its path. The log ends at `end`.
Result<std::string> export_diverged(const Store& store, Lsn from, const Position& end,
                                    const std::string& directory);
// The same for a log that is read as by Store::read().
using LogReadFunction = std::function<Result<void>(Lsn, const std::function<bool(Lsn, ByteView)>&)>;
Result<std::string> export_diverged(const LogReadFunction& read_log, Lsn from, const Position& end,
                                    const std::string& directory);

// The whole store, whose log ends at `end`, in the directory. Takes little room at first: it shares
// files. Any thread; the store's owner goes on working.
Result<void> save_diverged_store(const RocksStore& store, const Position& end,
                                 const std::string& directory, const std::string& node,
                                 Instant now);

struct DivergedTail {
  bool is_full_copy = false;  // Everything, and not the end of a log alone.
  std::string name;           // Of the file, without the directory.
  std::uint64_t term = 0;
  Lsn first = 0;
  Lsn last = 0;
  std::uint64_t records = 0;
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;  // Of the file.
  Instant first_at;         // When its first and its last record were sealed.
  Instant last_at;
  std::string damage;  // A sentence; then the counts are about what stands before it.
};

// By term, then by their first record; none if there is no directory. Reads every file.
Result<std::vector<DivergedTail>> list_diverged(const std::string& directory);
// Fails if `name` is not a valid name for a tail, or if no such tail exists.
Result<std::string> diverged_path(const std::string& directory, const std::string& name);
Result<void> delete_diverged(const std::string& directory, const std::string& name);

// Reads a tail record by record, so that none is too large for the memory. Of whole data it gives
// the retained messages, a record each; sessions come back with `backup restore`.
class DivergedReader {
 public:
  Result<void> open(const std::string& path);
  // Nothing: that was all. The error: the file is damaged; what follows cannot be read.
  Result<std::optional<OpenedRecord>> next();

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // Of the file.

 private:
  Result<void> open_data();
  Result<std::string> read_bytes(std::uint64_t size);

  std::string path_;
  std::ifstream file_;
  std::uint64_t bytes_ = 0;
  std::uint64_t left_ = 0;  // Of them.
  Lsn first_ = 0;
  std::optional<Position> previous_;
  std::deque<OpenedRecord> retained_;  // Of whole data.
};

}  // namespace tandemq
