// Restore: installs a backup as the store of a data.dir. With a log archive, it rolls forward to a
// point in time. The new store is prepared and verified in data.dir/restore.tmp. Only then does it
// replace the old one, which is kept in data.dir/quarantine. If the process dies midway, either the
// old store or the new one is served (server/core/data finishes the last step).
// Root accesses each of data.dir, backup and archive with the rights of its owner.
// Blocks the calling thread. No node may be running on the data.dir.
#pragma once

#include "storage/recovery/backup.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace tandemq {

struct RestoreRequest {
  std::string backup;  // The directory of the backup.
  // An alternative to `backup`: creates the store's files in a directory, as the owner of data.dir.
  std::function<Result<Backup>(const std::string& directory)> unpack;
  std::string data_dir;
  std::string archive;           // The directory of the archive; empty: restore only the backup.
  std::optional<Instant> until;  // The time of the last record to restore; empty: all records.
  std::uint32_t timeline = 0;    // See HistoryRequest.
  bool replace = false;          // Whether an existing store may be moved to the quarantine.
  Instant now;
};

struct Restored {
  Backup backup;
  Position position;                   // The end of the restored log.
  Instant last_at = Instant::never();  // The time of its last record; never if it has none.
  std::uint64_t archived = 0;          // The number of records that came from the archive.
  std::uint32_t timeline = 0;          // The archive's timeline; 0 if no archive was used.
  std::uint64_t sessions = 0;
  std::uint64_t messages = 0;
  std::uint64_t digest = 0;
  std::string moved_to;  // The new location of the old store; empty if there was none.
};

// Returns whether the store is marked as restored. In a pair the peer has newer data, and following
// it would undo the restore. The node therefore waits until the operator decides.
bool is_restored(const std::string& data_dir);
Result<void> clear_restored_mark(const std::string& data_dir);

// Restores the backup. An error leaves the data.dir unchanged, unless its cause is `damage`: then
// moved files could not be moved back, and the message names them.
Result<Restored> restore_backup(const RestoreRequest& request,
                                const std::function<void(const std::string&)>& progress);

}  // namespace tandemq
