// BackupStatus: the result of the scheduled backups of a node, in data.dir/backup.status.
// tandemqctl writes the file, even while the broker is down, and the broker reports a failed or
// missed night from it. Without the file no backup is scheduled. Blocks the calling thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <optional>
#include <string>

namespace tandemq {

struct BackupStatus {
  Instant at;         // The wall time of the last attempt, or of the restore of the schedule.
  std::string error;  // Empty: the last attempt has succeeded.
};

// Returns nothing if no backup is scheduled.
Result<std::optional<BackupStatus>> read_backup_status(const std::string& data_dir);
// Replaces the file, or removes it for an empty status. Root does so as the owner of data.dir.
Result<void> write_backup_status(const std::string& data_dir,
                                 const std::optional<BackupStatus>& status);

}  // namespace tandemq
