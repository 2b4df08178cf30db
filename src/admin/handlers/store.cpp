#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "base/base64.hpp"
#include "os/files.hpp"
#include "os/semaphore.hpp"
#include "recovery/reports.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

namespace tandemq {
namespace {

Result<Json> show_store(const CommandCallbacks& callbacks, const Json& arguments) {
  if (arguments.contains("data_dir"))
    return failure("The broker knows its own store only; tandemqctl looks into another data_dir.");
  struct Seen {
    std::uint64_t bodies = 0;
    std::uint64_t bodies_bytes = 0;
    bool disk_low = false;
  };
  const auto seen = ask(callbacks.runner, [](Primary& primary, Instant) {
    const BrokerContext& context = std::as_const(primary.broker()).context();
    return Seen{context.state.message_count(), context.state.body_bytes(),
                context.backpressure.disk_low};
  });
  Json json = callbacks.store_info();
  if (!seen) return json;  // A standby's is of interest too.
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
  using Create = std::function<Result<Backup>(const std::string& directory,
                                              const std::function<void(const std::string&)>&)>;

  BackupStream(Create create, std::string directory)
      : directory_(std::move(directory)),
        news_(SIZE_MAX, [this] { wake_.release(); }),
        thread_([this, create = std::move(create)] { copy(create); }) {}
  ~BackupStream() {
    thread_.join();
    std::error_code ignored;  // The next start tries again.
    std::filesystem::remove_all(directory_, ignored);
  }
  BackupStream(const BackupStream&) = delete;
  BackupStream& operator=(const BackupStream&) = delete;

  // As a RowSource.
  bool next(std::vector<Json>& rows) {
    if (!is_copied_) return await_copy(rows);
    if (left_ > 0) return send_data(rows);
    if (names_.empty()) {
      rows.push_back({{"done", true}});
      return false;
    }
    path_ = directory_ + "/" + names_.back();
    std::error_code error;
    left_ = std::filesystem::file_size(path_, error);
    if (error) return fail(rows);
    file_ = std::ifstream(path_, std::ios::binary);
    rows.push_back({{"name", names_.back()}, {"size", left_}});
    names_.pop_back();
    return true;
  }

 private:
  void copy(const Create& create) {
    const auto backup = create(directory_, [this](const std::string& text) {
      news_.put({{"progress", text}});
    });
    if (!backup) return void(news_.put({{"error", backup.error().text}}));
    const auto files = list_directory(directory_ + "/store");
    if (!files) return void(news_.put({{"error", files.error().text}}));
    for (const std::string& name : *files) names_.push_back("store/" + name);
    names_.emplace_back("backup.json");
    news_.put({{"progress", "sending the copy"}, {"copied", true}});
  }

  bool await_copy(std::vector<Json>& rows) {
    static_cast<void>(wake_.try_acquire_for(kRowsWait));
    news_.drain(rows);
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
    rows.push_back({{"error", path_ + " cannot be read"}});
    return false;
  }

  const std::string directory_;
  std::vector<std::string> names_;  // The unsent files. The thread fills it before "copied".
  bool is_copied_ = false;
  std::string path_;
  std::ifstream file_;
  std::uint64_t left_ = 0;  // Bytes of file_.
  Semaphore wake_;
  Mailbox<Json> news_;
  std::thread thread_;
};

}  // namespace

void add_store_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers) {
  handlers.records["store info"] = [callbacks](const Json& a) { return show_store(callbacks, a); };
  const std::string copies = callbacks.data_dir + "/backup.tmp";
  // Removes the copies that a crash has left. A backup reports a directory that is still in use.
  std::error_code ignored;
  if (!callbacks.data_dir.empty()) std::filesystem::remove_all(copies, ignored);
  handlers.rows["backup stream"] = [create = callbacks.create_backup, copies](const Json&) {
    static std::atomic<std::uint64_t> count{0};
    const auto stream =
        std::make_shared<BackupStream>(create, copies + "/" + std::to_string(++count));
    return Result<RowSource>([stream](std::vector<Json>& rows) { return stream->next(rows); });
  };
}

}  // namespace tandemq
