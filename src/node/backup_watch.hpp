// BackupWatch: reports a scheduled backup that has failed or was missed. It reads the file of
// recovery/backup_status on the thread of the DiskGuard. Owned by ProblemLog; core thread.
#pragma once

#include "base/time.hpp"
#include "core/disk_guard.hpp"

#include <future>
#include <string>

namespace tandemq {

class BackupWatch {
 public:
  // Updates problem() from the last background read of the backup status file, and starts the next
  // read. Never blocks.
  void poll(DiskGuard& disk, const std::string& data_dir, Instant wall_time);
  // Returns a text about the scheduled backup that has failed or is overdue, or an empty one.
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  std::future<std::string> reading_;
  std::string problem_;
};

}  // namespace tandemq
