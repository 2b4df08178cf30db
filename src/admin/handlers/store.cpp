// Handlers for `store info` and `backup stream`.
#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "base/base64.hpp"
#include "core/disk_guard.hpp"
#include "os/files.hpp"
#include "os/semaphore.hpp"
#include "recovery/backup.hpp"
#include "recovery/reports.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

Result<Json> show_store(const AdminContext& admin, const Json& arguments) {
  if (arguments.contains("data_dir"))
    return failure("The broker reports only its own store; tandemqctl reads another data_dir.");
  struct Seen {
    std::uint64_t bodies = 0;
    std::uint64_t bodies_bytes = 0;
    bool disk_low = false;
  };
  const auto seen = ask(admin.runner, [](Primary& primary, Instant) {
    const BrokerContext& context = std::as_const(primary.broker()).context();
    return Seen{context.state.message_count(), context.state.body_bytes(),
                context.backpressure.disk_low};
  });
  const RocksStore& store = *admin.data.on_disk;
  Json json = to_json(store.info(), tables_at_of(store));
  json["disk_free_bytes"] = free_disk_bytes(admin.data_dir);
  if (admin.archiver != nullptr) json["archived"] = admin.archiver->archived();
  if (!seen) return json;  // A standby reports only its store.
  json["disk_low"] = seen->disk_low;
  json["memory"] = {{"bodies", seen->bodies}, {"bodies_bytes", seen->bodies_bytes}};
  return json;
}

// Sends a backup as rows: {"progress"} while a thread makes and verifies a copy of the store, then
// for each file {"name", "size"} and its {"data"}, and at last {"done"}. An empty row shows that
// the broker is alive. The copy shares most files with the store. Destruction waits for the
// thread, and removes the copy.
class BackupStream {
 public:
  BackupStream(const AdminContext& admin, std::string directory)
      : directory_(std::move(directory)),
        progress_rows_(SIZE_MAX, [this] { wake_.release(); }),
        thread_([this, &admin] { copy(admin); }) {}
  ~BackupStream() {
    thread_.join();
    std::error_code ignored;  // The next start tries again.
    std::filesystem::remove_all(directory_, ignored);
  }
  BackupStream(const BackupStream&) = delete;
  BackupStream& operator=(const BackupStream&) = delete;

  // Works as a RowSource.
  bool next(std::vector<Json>& rows) {
    if (!is_copied_) return await_copy(rows);
    if (left_ > 0) return send_data(rows);
    if (names_.empty()) {
      rows.push_back({{"done", true}});
      return false;
    }
    path_ = fmt::format("{}/{}", directory_, names_.back());
    std::error_code error;
    left_ = std::filesystem::file_size(path_, error);
    if (error) return fail(rows);
    file_ = std::ifstream(path_, std::ios::binary);
    rows.push_back({{"name", names_.back()}, {"size", left_}});
    names_.pop_back();
    return true;
  }

 private:
  void copy(const AdminContext& admin) {
    const auto report = [this](const std::string& text) {
      progress_rows_.put({{"progress", text}});
    };
    const auto backup =
        create_backup(*admin.data.on_disk, directory_, admin.node_id, admin.clock.wall(), report);
    if (!backup) {
      admin.log->error("the store cannot be copied for a backup: {}", backup.error().text);
      return void(progress_rows_.put({{"error", backup.error().text}}));
    }
    admin.log->info("the store was copied for a backup, at record {}", backup->position.lsn);
    const auto files = list_directory(directory_ + "/store");
    if (!files) return void(progress_rows_.put({{"error", files.error().text}}));
    for (const std::string& name : *files) names_.push_back("store/" + name);
    names_.emplace_back("backup.json");
    progress_rows_.put({{"progress", "sending the copy"}, {"copied", true}});
  }

  bool await_copy(std::vector<Json>& rows) {
    static_cast<void>(wake_.try_acquire_for(kRowsWait));
    progress_rows_.drain(rows);
    if (rows.empty()) rows.push_back(Json::object());
    is_copied_ = rows.back().contains("copied");
    return !rows.back().contains("error");
  }

  bool send_data(std::vector<Json>& rows) {
    constexpr std::uint64_t kRowBytes = 48U << 10U;
    std::string bytes(std::min(left_, kRowBytes), '\0');
    if (!file_.read(bytes.data(), static_cast<std::streamsize>(bytes.size()))) return fail(rows);
    left_ -= bytes.size();
    rows.push_back({{"data", encode_base64(bytes)}});
    return true;
  }

  bool fail(std::vector<Json>& rows) const {
    return end_with_error(rows, {path_ + " cannot be read"});
  }

  const std::string directory_;
  std::vector<std::string> names_;  // The unsent files. The thread fills it before "copied".
  bool is_copied_ = false;
  std::string path_;
  std::ifstream file_;
  std::uint64_t left_ = 0;  // Unsent bytes of file_.
  Semaphore wake_;
  Mailbox<Json> progress_rows_;
  std::thread thread_;
};

std::string backup_copies_directory(const AdminContext& admin) {
  return admin.data_dir + "/backup.tmp";
}

Result<RowSource> stream_backup(const AdminContext& admin, const Json&) {
  static std::atomic<std::uint64_t> count{0};
  const auto stream = std::make_shared<BackupStream>(
      admin, fmt::format("{}/{}", backup_copies_directory(admin), ++count));
  return RowSource([stream](std::vector<Json>& rows) { return stream->next(rows); });
}

}  // namespace

void add_store_handlers(HandlerTable& table) {
  table.add("store info", show_store, Times::wall);
  table.add("backup stream", stream_backup, Times::wall);
  // Removes the copies that a crash has left. A backup reports a directory that is still in use.
  std::error_code ignored;
  if (!table.admin().data_dir.empty())
    std::filesystem::remove_all(backup_copies_directory(table.admin()), ignored);
}

}  // namespace tandemq
