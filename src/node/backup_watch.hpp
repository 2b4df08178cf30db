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
  // Collects the result of the last read, and starts the next one. Never blocks.
  void poll(DiskGuard& disk, const std::string& data_dir, Instant wall_time);
  // Returns the detail of the problem no_backup; empty if there is none.
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  std::future<std::string> reading_;
  std::string problem_;
};

}  // namespace tandemq
