// Database stores the timeline in one SQLite file, within the Limits, and exchanges entries with
// the database of the other node.
//
// An entry is identified by its origin and its sequence number. A database chooses a new random
// origin whenever it opens its file, so it never reuses a number, even if the file has lost its
// tail, was restored, or was copied to the other node.
//
// Each call opens or creates the file if necessary, and closes it after an error, so any later call
// may succeed. After Error::Cause::damage, the file has been renamed to timeline.db.damaged, which
// replaces an older one, and the database is empty. Commits survive a crash of the process, but a
// power cut may lose the last ones.
// The calls block on the disk; one thread at a time.
#pragma once

#include "base/result.hpp"
#include "base/wire.hpp"
#include "storage/timeline/entry.hpp"
#include "storage/timeline/retention.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace tandemq::timeline {

// The last sequence number that a database has seen of each origin, including deleted entries.
using Version = std::map<std::uint64_t, std::uint64_t>;
// Database::append() forgets the least recently active origins beyond this number. Their entries
// remain, but are no longer exchanged.
inline constexpr std::size_t kOriginsMax = 1'000;

std::string encode_version(const Version& version);     // Takes 8 bytes for each origin.
std::optional<Version> decode_version(ByteView bytes);  // Returns nothing if it is malformed.

class Database {
 public:
  // Does no I/O. The file is `directory`/timeline.db, and a missing directory will be created.
  explicit Database(std::string directory, Limits limits = {});
  ~Database();

  void set_limits(Limits limits) { limits_ = limits; }  // They apply from the next write.

  // Stores this node's entries, if any, and deletes those beyond the limits. `now` is wall time.
  // Writes about 10 KB even for one entry. A large excess takes several calls to delete.
  Result<void> append(std::span<const Entry> entries, Instant now);
  // Returns how many leading entries the last append() has stored, even if it then failed.
  [[nodiscard]] std::size_t appended() const { return appended_; }
  Result<Page> query(const Query& query);

  Result<Version> version();
  // Returns a batch of the entries that a database at version `peer` lacks, and advances `peer`
  // past them. The batch is empty if it lacks nothing, and exceeds `bytes_max` by under 32 KB.
  Result<std::string> batch_for(Version& peer, std::size_t bytes_max);
  // Stores the other database's batch like append(), except for known entries and unknown kinds.
  // Returns false if the batch is malformed, or follows one that this database lacks. The sender
  // must then continue from this database's version().
  Result<bool> merge(ByteView batch, Instant now);

 private:
  class File;

  template <class Operation>
  auto with_file(Operation operation);
  Error close_after(const Error& error);

  std::string directory_;
  Limits limits_;
  std::unique_ptr<File> file_;
  std::size_t appended_ = 0;
};

}  // namespace tandemq::timeline
