// Backup: a copy of a store in its own directory, taken while the broker is running. A backup is
// complete only after a test recovery from it has succeeded.
//
//   DIR/store/        the copy; shares files with the original where the file system allows it
//   DIR/backup.json   written last: without it the directory holds no backup
//     format, created_at (ms), node, version, position {term, term_node, lsn, chain}, sessions,
//     messages, digest
//
// Blocks the calling thread. The store's owner keeps writing.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/journal/record.hpp"
#include "storage/store/rocks_store.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace tandemq {

inline constexpr std::uint32_t kBackupFormat = 1;

struct Backup {
  Instant created_at;
  std::string node;     // The node.id of the node that made the backup.
  std::string version;  // The version of tandemq on that node.
  Position position;
  std::uint64_t sessions = 0;
  std::uint64_t messages = 0;
  std::uint64_t digest = 0;  // The State::digest() of the data.
};

// Copies and verifies the store, and writes backup.json. `directory` must be empty or absent. On an
// error, nothing is left in it.
Result<Backup> create_backup(const RocksStore& store, const std::string& directory,
                             const std::string& node, Instant now,
                             const std::function<void(const std::string&)>& progress);

// Parses the text of backup.json. The error names `path`.
Result<Backup> parse_backup(const std::string& text, const std::string& path);
// Reads the backup.json in `directory`. Fails if it is missing, invalid or of another format.
Result<Backup> read_backup(const std::string& directory);

}  // namespace tandemq
