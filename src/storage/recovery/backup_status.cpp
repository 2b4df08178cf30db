#include "storage/recovery/backup_status.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/os/path_owner.hpp"
#include "base/platform.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

// The lines of the file are "AT ERROR", "SUCCEEDED_AT BYTES KEEP" and "DIRECTORY". Times are in
// milliseconds.
constexpr const char* kBackupStatusFile = "/backup.status";
// A day, plus an hour each for the timer's random delay, daylight saving time and the backup.
constexpr Seconds kBackupOverdue = 27h;

std::string status_text(BackupStatus status) {
  std::ranges::replace(status.error, '\n', ' ');
  return fmt::format("{} {}\n{} {} {}\n{}\n", status.at.ms, status.error, status.succeeded_at.ms,
                     status.bytes, status.keep, status.directory);
}

}  // namespace

Result<std::optional<BackupStatus>> read_backup_status(const std::string& data_dir) {
  const std::string path = data_dir + kBackupStatusFile;
  std::error_code error;
  if (!std::filesystem::exists(path, error) && !error) return std::nullopt;
  const TRY(text, read_file(path));
  std::istringstream fields(*text);
  BackupStatus status;
  if (!(fields >> status.at.ms) || status.at.ms < 0) return failure(path + " is damaged");
  std::getline(fields, status.error);
  status.error = std::string(trim(status.error));
  fields >> status.succeeded_at.ms >> status.bytes >> status.keep;
  std::getline(fields >> std::ws, status.directory);
  return status;
}

Result<void> write_backup_status(const std::string& data_dir,
                                 const std::optional<BackupStatus>& status) {
  const ActingAs owner(owner_of(data_dir));
  const std::string path = data_dir + kBackupStatusFile;
  if (status) {
    BackupStatus next = *status;
    const auto last = read_backup_status(data_dir);
    if (next.succeeded_at.ms == 0 && last && *last) {
      next.succeeded_at = (*last)->succeeded_at;
      next.bytes = (*last)->bytes;
    }
    return replace_file(path, status_text(std::move(next)), {});
  }
  std::error_code error;
  std::filesystem::remove(path, error);
  if (error) return failure("{} cannot be removed: {}", path, error.message());
  return sync_directory(data_dir);
}

Json backup_report(const std::string& data_dir, Instant wall_time) {
  // Only a host has the timer, though data.dir may come from one.
  if (in_container()) return {{"state", "container"}};
  const auto read = read_backup_status(data_dir);
  if (!read) return {{"state", "unknown"}, {"reason", read.error().text}};
  if (!*read) return {{"state", "unscheduled"}};
  const BackupStatus& status = **read;
  const bool has_succeeded = status.succeeded_at.ms != 0;
  Json report{{"state", !status.error.empty()                    ? "failed"
                        : status.at < wall_time - kBackupOverdue ? "overdue"
                        : has_succeeded                          ? "ok"
                                                                 : "pending"},
              {"attempted_at", status.at.ms},
              {"directory", status.directory},
              {"keep", status.keep}};
  if (!status.error.empty()) report["reason"] = status.error;
  if (has_succeeded)
    report.update({{"succeeded_at", status.succeeded_at.ms}, {"bytes", status.bytes}});
  return report;
}

}  // namespace tandemq
