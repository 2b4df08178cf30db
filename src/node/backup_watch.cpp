#include "node/backup_watch.hpp"

#include "base/format.hpp"
#include "base/platform.hpp"
#include "recovery/backup_status.hpp"

#include <memory>

#include <fmt/core.h>

namespace tandemq {
namespace {

// A day, plus an hour each for the timer's random delay, daylight saving time and the backup.
constexpr Seconds kBackupOverdue = 27h;

std::string backup_problem(const std::string& data_dir, Instant wall_time) {
  const auto status = read_backup_status(data_dir);
  if (!status) return "has an unknown result: " + status.error().text;
  if (!*status) return {};
  const std::string at = format_time((*status)->at);
  if (!(*status)->error.empty()) return fmt::format("failed at {}: {}", at, (*status)->error);
  return (*status)->at < wall_time - kBackupOverdue ? "has not run since " + at : "";
}

}  // namespace

void BackupWatch::poll(DiskGuard& disk, const std::string& data_dir, Instant wall_time) {
  if (in_container()) return;  // Only a host has the timer, though data.dir may come from one.
  if (reading_.valid()) {
    if (reading_.wait_for(0s) != std::future_status::ready) return;
    problem_ = reading_.get();
  }
  const auto result = std::make_shared<std::promise<std::string>>();
  reading_ = result->get_future();
  disk.run(
      [result, data_dir, wall_time] { result->set_value(backup_problem(data_dir, wall_time)); });
}

}  // namespace tandemq
