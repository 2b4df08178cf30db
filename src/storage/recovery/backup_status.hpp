// BackupStatus: the result of a node's scheduled backups, in data.dir/backup.status. tandemqctl
// writes the file, even while the broker is down, and the broker reads it to report a failed or
// missed backup. Without the file, no backup is scheduled. The functions block the calling thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

struct BackupStatus {
  Instant at;         // The wall-clock time of the last attempt, or of the schedule's restore.
  std::string error;  // The error of the last attempt; empty if it succeeded.
  std::string directory{};  // The schedule, as 'backup schedule' takes it.
  std::string keep{};
  Instant succeeded_at{};   // The wall-clock time of the last backup that succeeded, or zero.
  std::uint64_t bytes = 0;  // The size of that backup.
};

// Reads data.dir/backup.status. Returns nothing if it does not exist, which means that no backup is
// scheduled. Fails if it is damaged.
Result<std::optional<BackupStatus>> read_backup_status(const std::string& data_dir);
// Replaces data.dir/backup.status, or removes it if `status` is empty. Without `succeeded_at`, the
// last success stays recorded. Root acts as the owner of data.dir.
Result<void> write_backup_status(const std::string& data_dir,
                                 const std::optional<BackupStatus>& status);

// Returns the row of `backup status` for this node: "state", and as far as they are known "reason",
// "attempted_at", "succeeded_at", "bytes", "directory" and "keep".
Json backup_report(const std::string& data_dir, Instant wall_time);

}  // namespace tandemq
