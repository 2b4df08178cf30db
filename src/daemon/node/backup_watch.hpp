// BackupWatch: reports a scheduled backup that has failed or was missed. It reads the file of
// storage/recovery/backup_status on the thread of the DiskGuard. Owned by Node; core thread.
#pragma once

#include "base/json.hpp"
#include "base/time.hpp"
#include "server/core/disk_guard.hpp"

#include <future>
#include <string>

namespace tandemq {

class BackupWatch {
 public:
  // Updates problem() from the last background read of the backup status file, and starts the next
  // read. Never blocks.
  void poll(DiskGuard& disk, const std::string& data_dir, Instant wall_time);
  // Returns a text about the scheduled backup that has failed or is overdue, or an empty one.
  [[nodiscard]] std::string problem() const;
  // Returns the last backup_report() as JSON for the peer, or "" before the first one.
  [[nodiscard]] std::string report() const { return report_.empty() ? "" : json_text(report_); }

 private:
  std::future<Json> reading_;
  Json report_ = Json::object();
};

}  // namespace tandemq
