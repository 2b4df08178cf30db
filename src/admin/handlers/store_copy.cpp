#include "admin/handlers/store_copy.hpp"

#include "admin/commands/command_handlers.hpp"
#include "base/fmt.hpp"
#include "os/files.hpp"
#include "recovery/backup.hpp"

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <system_error>

namespace tandemq {
namespace {

constexpr const char* kStoreCopies = "/backup.tmp";

std::string new_copy_directory(const std::string& data_dir) {
  static std::atomic<std::uint64_t> count{0};
  return fmt::format("{}{}/{}", data_dir, kStoreCopies, ++count);
}

}  // namespace

StoreCopy::StoreCopy(const AdminContext& admin)
    : directory_(new_copy_directory(admin.data_dir)),
      progress_rows_(SIZE_MAX, [this] { wake_.release(); }),
      thread_([this, &admin] { copy(admin); }) {}

StoreCopy::~StoreCopy() {
  thread_.join();
  std::error_code ignored;  // The next start tries again.
  std::filesystem::remove_all(directory_, ignored);
}

void StoreCopy::remove_leftovers(const std::string& data_dir) {
  std::error_code ignored;  // A backup reports a directory that is still in use.
  if (!data_dir.empty()) std::filesystem::remove_all(data_dir + kStoreCopies, ignored);
}

void StoreCopy::copy(const AdminContext& admin) {
  const auto report = [this](const std::string& text) { progress_rows_.put({{"progress", text}}); };
  const auto backup =
      create_backup(*admin.data.on_disk, directory_, admin.node_id, admin.clock.wall(), report);
  if (!backup) {
    admin.log->error("the store cannot be copied for a backup: {}", backup.error().text);
    return void(progress_rows_.put({{"error", backup.error().text}}));
  }
  admin.log->info("the store was copied for a backup, at record {}", backup->position.lsn);
  const auto files = list_directory(directory_ + "/store");
  if (!files) return void(progress_rows_.put({{"error", files.error().text}}));
  names_.emplace_back("backup.json");
  for (const std::string& name : *files) names_.push_back("store/" + name);
  progress_rows_.put({{"progress", "sending the copy"}, {"copied", true}});
}

bool StoreCopy::await(std::vector<Json>& rows) {
  static_cast<void>(wake_.try_acquire_for(kRowsWait));
  progress_rows_.drain(rows);
  if (rows.empty()) rows.push_back(Json::object());
  is_complete_ = rows.back().contains("copied");
  return !rows.back().contains("error");
}

}  // namespace tandemq
