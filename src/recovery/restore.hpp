// Restore: makes a backup the store of a data.dir. With a log archive, it rolls forward to a point
// in time. The new store is prepared and verified in data.dir/restore.tmp. Only then does it
// replace the old one, which is kept in data.dir/quarantine. If the process ends midway, either the
// old store or the new one is served (core/data finishes the last step).
// Root accesses each of data.dir, backup and archive with the rights of its owner.
// Blocks the calling thread. No node may be running on the data.dir.
#pragma once

#include "recovery/backup.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace tandemq {

struct RestoreRequest {
  std::string backup;  // Its directory.
  // Replaces `backup`: creates the files of the store in a directory, as the owner of data.dir.
  std::function<Result<Backup>(const std::string& directory)> unpack;
  std::string data_dir;
  std::string archive;           // Empty: the state of the backup.
  std::optional<Instant> until;  // The last record was sealed then or before; nothing: all of them.
  std::uint32_t timeline = 0;    // See HistoryRequest.
  bool replace = false;          // A store that is there may be moved away.
  Instant now;
};

struct Restored {
  Backup backup;
  Position position;                   // Where the log ends.
  Instant last_at = Instant::never();  // When its last record was sealed; never if it has none.
  std::uint64_t archived = 0;          // Records that came from the archive.
  std::uint32_t timeline = 0;          // Of the archive. 0: no archive was used.
  std::uint64_t sessions = 0;
  std::uint64_t messages = 0;
  std::uint64_t digest = 0;
  std::string moved_to;  // Where the old store is; empty: there was none.
};

// Restored data are marked. In a pair the peer has newer data, and following it would undo the
// restore. The node therefore waits until the operator decides (node/node_roles).
bool is_restored(const std::string& data_dir);
Result<void> clear_restored_mark(const std::string& data_dir);

// An error leaves the data.dir as it was, unless its cause is `damage`: then moved files could not
// be moved back, and the text names them.
Result<Restored> restore_backup(const RestoreRequest& request,
                                const std::function<void(const std::string&)>& progress);

}  // namespace tandemq
