// backup_schedule: the nightly backup of this machine. tandemq-backup.timer runs `backup run` if
// kScheduleFile exists. That file is a part of each backup, so a restore brings the schedule back.
// Called by main as root, its thread, which waits.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/output.hpp"

#include <string>

namespace tandemq {

// Sets, shows or removes the schedule. Returns the record of `backup schedule`.
Result<Json> schedule_backups(const Json& arguments, Instant now);
// Makes one backup, deletes the expired ones, and leaves the result for `problems`.
Result<Json> run_scheduled_backup(const AdminClient& client, Instant now,
                                  const OnProgress& progress);
// Starts the timer if the configuration has a schedule, and lets the broker expect backups or not.
Result<void> apply_backup_schedule(const std::string& data_dir, Instant now);

}  // namespace tandemq
