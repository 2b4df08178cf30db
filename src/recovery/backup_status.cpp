#include "recovery/backup_status.hpp"

#include "os/files.hpp"
#include "os/path_owner.hpp"

#include <filesystem>
#include <sstream>
#include <system_error>

#include <fmt/core.h>

namespace tandemq {
namespace {

// The file holds the time in milliseconds, a space, and the error.
constexpr const char* kBackupStatusFile = "/backup.status";

}  // namespace

Result<std::optional<BackupStatus>> read_backup_status(const std::string& data_dir) {
  const std::string path = data_dir + kBackupStatusFile;
  std::error_code error;
  if (!std::filesystem::exists(path, error) && !error) return std::nullopt;
  const auto text = read_file(path);
  if (!text) return tl::unexpected(text.error());
  std::istringstream fields(*text);
  BackupStatus status;
  if (!(fields >> status.at.ms) || status.at.ms < 0) return failure(path + " is damaged");
  std::getline(fields >> std::ws, status.error);
  return status;
}

Result<void> write_backup_status(const std::string& data_dir,
                                 const std::optional<BackupStatus>& status) {
  const ActingAs owner(owner_of(data_dir));
  const std::string path = data_dir + kBackupStatusFile;
  if (status) return replace_file(path, fmt::format("{} {}\n", status->at.ms, status->error), {});
  std::error_code error;
  std::filesystem::remove(path, error);
  if (error) return failure("{} cannot be removed: {}", path, error.message());
  return sync_directory(data_dir);
}

}  // namespace tandemq
