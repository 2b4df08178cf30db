// Handlers for `store info` and `backup stream`.
#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "admin/handlers/store_copy.hpp"
#include "core/disk_guard.hpp"
#include "recovery/reports.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

Result<Json> show_store(const AdminContext& admin, const Json& arguments) {
  if (arguments.contains("data_dir"))
    return failure("The broker reports only its own store; tandemqctl reads another data_dir.");
  const auto in_memory = ask_core(admin.io, [&admin] {
    Json seen = Json::object();
    if (admin.data.state) seen["counts"] = counts_json(*admin.data.state);
    if (const BrokerContext* const context = admin.runner.broker_context()) {
      seen["disk_low"] = context->backpressure.disk_low;
      seen["memory"] = {{"bodies", context->state.message_count()},
                        {"bodies_bytes", context->state.body_bytes()}};
    }
    return seen;
  });
  const RocksStore& store = *admin.data.on_disk;
  Json json = to_json(store.info(), tables_at_of(store));
  json["disk_free_bytes"] = free_disk_bytes(admin.data_dir);
  if (admin.archiver != nullptr) json["archived"] = admin.archiver->archived();
  if (in_memory) json.update(*in_memory);  // The sizes are useful even while the core hangs.
  return json;
}

// Sends a backup as rows: {"progress"} while a thread makes and verifies a copy of the store, then
// for each file {"name", "size"} and its bytes in binary rows, and at last {"done"}. An empty row
// shows that the broker is alive.
class BackupStream {
 public:
  explicit BackupStream(const AdminContext& admin) : copy_(admin) {}

  // Works as a RowSource.
  bool next(std::vector<Json>& rows) {
    if (!copy_.is_complete()) return copy_.await(rows);
    if (left_ > 0) return send_data(rows);
    if (begun_ == copy_.names().size()) {
      rows.push_back({{"done", true}});
      return false;
    }
    const std::string& name = copy_.names()[begun_++];
    path_ = copy_.path_of(name);
    std::error_code error;
    left_ = std::filesystem::file_size(path_, error);
    if (error) return fail(rows);
    file_ = std::ifstream(path_, std::ios::binary);
    rows.push_back({{"name", name}, {"size", left_}});
    return true;
  }

 private:
  bool send_data(std::vector<Json>& rows) {
    constexpr std::uint64_t kRowBytes = 256U << 10U;
    std::vector<std::uint8_t> bytes(std::min(left_, kRowBytes));
    if (!file_.read(reinterpret_cast<char*>(bytes.data()),
                    static_cast<std::streamsize>(bytes.size())))
      return fail(rows);
    left_ -= bytes.size();
    rows.push_back(Json::binary(std::move(bytes)));
    return true;
  }

  bool fail(std::vector<Json>& rows) const {
    return end_with_error(rows, {path_ + " cannot be read"});
  }

  StoreCopy copy_;
  std::size_t begun_ = 0;  // The number of files whose names have been sent.
  std::string path_;
  std::ifstream file_;
  std::uint64_t left_ = 0;  // Unsent bytes of file_.
};

Result<RowSource> stream_backup(const AdminContext& admin, const Json&) {
  const auto stream = std::make_shared<BackupStream>(admin);
  return RowSource([stream](std::vector<Json>& rows) { return stream->next(rows); });
}

}  // namespace

void add_store_handlers(HandlerTable& table) {
  table.add("store info", show_store, Times::wall);
  table.add("backup stream", stream_backup, Times::wall);
  StoreCopy::remove_leftovers(table.admin().data_dir);
}

}  // namespace tandemq
