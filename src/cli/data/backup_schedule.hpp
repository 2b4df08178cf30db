// The nightly backup of this machine. tandemq-backup.timer runs `backup run` if
// /etc/tandemq/backup.schedule exists. That file is a part of each backup, so a restore brings the
// schedule back. The functions run as root, and block the main thread.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/output.hpp"

#include <string>

namespace tandemq {

// Sets, shows or removes the schedule. Returns the record of `backup schedule`.
Result<Json> schedule_backups(const Json& arguments, Instant now);
// Makes one backup, deletes the expired ones, and records the outcome for `problems`. Returns the
// record to print.
Result<Json> run_scheduled_backup(const AdminClient& client, Instant now,
                                  const OnProgress& progress);
// Enables tandemq-backup.timer if a backup schedule exists. In either case, records in `data_dir`
// whether the broker should expect backups.
Result<void> apply_backup_schedule(const std::string& data_dir, Instant now);

}  // namespace tandemq
