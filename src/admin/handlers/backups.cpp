// Handlers for `backup status` and `backup download`.
#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "admin/handlers/store_copy.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"
#include "core/disk_guard.hpp"
#include "os/entropy.hpp"
#include "recovery/backup_file.hpp"
#include "recovery/backup_status.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include <openssl/crypto.h>

namespace tandemq {
namespace {

constexpr Seconds kDownloadTicketLifetime = 60s;
constexpr std::uint64_t kDownloadChunk = 256U << 10U;  // Bytes.

// ---------------------------------------------------------------- backup status

// Returns the row of the other node, or null if there is none.
Json peer_backup_row(const AdminContext& admin) {
  if (admin.pair == nullptr || admin.config.replication.peer.empty()) return nullptr;
  const PeerStatus peer = admin.pair->status().peer;
  Json report =
      parse_json(admin.pair->peer_status().peer_report(Report::Kind::backups)).value_or(Json());
  if (!report.is_object()) report = {{"state", "unknown"}, {"reason", "it has not reported yet"}};
  Json row{{"node", peer.node.empty() ? "the other node" : peer.node},
           {"connected", peer.connected}};
  row.update(report);
  return row;
}

Result<RowSource> list_backup_states(const AdminContext& admin, const Json&) {
  auto peer = ask_core(admin.io, [&admin] { return peer_backup_row(admin); });
  if (!peer) return tl::unexpected(std::move(peer.error()));
  std::vector<Json> rows;
  rows.push_back({{"node", admin.node_id}, {"connected", true}});
  rows.back().update(backup_report(admin.data_dir, admin.clock.wall()));
  if (!peer->is_null()) rows.push_back(std::move(*peer));
  return single_page(std::move(rows));
}

// ---------------------------------------------------------------- backup download

// A copy keeps files that the store has deleted, so it must give way before messages are refused.
Result<void> check_room_for_copy(const std::string& data_dir, std::uint64_t low_bytes) {
  const std::uint64_t free = free_disk_bytes(data_dir);
  if (free >= low_bytes) return {};
  return failure(
      "The disk of this node has only {} free, and a backup needs more than {} (store.low_bytes). "
      "Free some space, or download from the other node.",
      format_bytes(free), format_bytes(low_bytes));
}

// One download. The thread of the command calls next(), and the thread of the GET request the other
// methods. Both share the object, and the copy is removed when both are done.
class BackupDownload {
 public:
  BackupDownload(const AdminContext& admin, std::uint64_t low_bytes)
      : admin_(admin), low_bytes_(low_bytes), created_at_(admin.clock.wall()), copy_(admin) {}

  // Works as a RowSource.
  bool next(std::vector<Json>& rows) {
    if (!copy_.is_complete()) return await_copy(rows);
    std::this_thread::sleep_for(kRowsWait);
    const std::lock_guard lock(mutex_);
    if (is_offered_ && std::chrono::steady_clock::now() >= offer_ends_at_) {
      is_offered_ = false;
      outcome_ = failure("The download was not started within a minute.");
    }
    if (is_offered_) return true;
    if (outcome_ && !*outcome_) return end_with_error(rows, outcome_->error());
    rows.push_back(
        {{"state", outcome_ ? "done" : "sending"}, {"sent", sent_.load()}, {"bytes", bytes_}});
    return !outcome_;
  }

  // Returns true at most once, if the file is ready and the ticket is right.
  bool redeem(std::string_view ticket) {
    const std::lock_guard lock(mutex_);
    if (!is_offered_ || ticket.size() != ticket_.size() ||
        CRYPTO_memcmp(ticket.data(), ticket_.data(), ticket.size()) != 0)
      return false;
    is_offered_ = false;
    return true;
  }

  // Writes the tar file. Only after redeem().
  bool send(const Download::Write& write) {
    BackupWriter writer([&](std::string_view bytes) -> Result<void> {
      if (!bytes.empty() && !write(bytes)) return failure("The connection was closed.");
      sent_ += bytes.size();
      return {};
    });
    Result<void> done;
    for (const TarEntry& entry : entries_)
      if (done) done = send_entry(writer, entry);
    if (done) done = writer.finish();
    end(done ? done : failure("The download is incomplete. " + done.error().text));
    return done.has_value();
  }

  // Records the outcome, unless there is one.
  void end(Result<void> outcome) {
    const std::lock_guard lock(mutex_);
    if (!outcome_) outcome_ = std::move(outcome);
  }

  [[nodiscard]] bool has_ended() {
    const std::lock_guard lock(mutex_);
    return outcome_.has_value();
  }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // Only after redeem().
  [[nodiscard]] std::string file_name() const {
    std::string name = fmt::format("tandemq-{}-{}.tar", admin_.node_id, format_time(created_at_));
    std::erase_if(name, [](char c) { return !is_alphanumeric_or("-_.", {&c, 1}); });
    return name;
  }

 private:
  bool await_copy(std::vector<Json>& rows) {
    std::vector<Json> steps;
    Result<void> done;
    if (!copy_.await(steps)) done = failure(text_of(steps.back(), "error"));
    if (done && copy_.is_complete()) done = offer(rows);
    if (!done) {
      end(done);
      return end_with_error(rows, {"No backup was made: " + done.error().text});
    }
    if (!copy_.is_complete() && steps.back().contains("progress"))
      rows.push_back({{"state", "copying"}, {"progress", steps.back()["progress"]}});
    return true;
  }

  Result<void> offer(std::vector<Json>& rows) {
    for (const std::string& name : copy_.names()) {
      std::error_code error;
      TarEntry entry{name, std::filesystem::file_size(copy_.path_of(name), error)};
      if (error) return failure("{} cannot be read: {}", name, error.message());
      entry.modified_s = static_cast<std::uint64_t>(created_at_.ms / 1'000);
      entries_.push_back(std::move(entry));
    }
    bytes_ = backup_file_size(entries_);
    const std::lock_guard lock(mutex_);
    is_offered_ = true;
    offer_ends_at_ = std::chrono::steady_clock::now() + kDownloadTicketLifetime;
    rows.push_back({{"state", "ready"},
                    {"bytes", bytes_},
                    {"file", file_name()},
                    {"url", std::string(kDownloadPath) + ticket_}});
    return {};
  }

  Result<void> send_entry(BackupWriter& writer, const TarEntry& entry) const {
    std::ifstream file(copy_.path_of(entry.name), std::ios::binary);
    Result<void> done = writer.begin(entry);
    std::string chunk;
    for (std::uint64_t left = entry.size; done && left > 0; left -= chunk.size()) {
      chunk.resize(std::min(left, kDownloadChunk));
      if (!file.read(chunk.data(), static_cast<std::streamsize>(chunk.size())))
        return failure("{} cannot be read.", entry.name);
      done = check_room_for_copy(admin_.data_dir, low_bytes_);
      if (done) done = writer.write(chunk);
    }
    return done;
  }

  const AdminContext& admin_;
  const std::uint64_t low_bytes_;
  const Instant created_at_;
  const std::string ticket_ = encode_hex(Entropy().take());
  StoreCopy copy_;
  // The next two do not change once the file is offered.
  std::vector<TarEntry> entries_;
  std::uint64_t bytes_ = 0;
  std::atomic<std::uint64_t> sent_{0};
  std::mutex mutex_;  // Guards the members below.
  bool is_offered_ = false;
  std::chrono::steady_clock::time_point offer_ends_at_;
  std::optional<Result<void>> outcome_;
};

// Allows one download at a time. Any thread.
class BackupDownloads {
 public:
  Result<RowSource> start(const AdminContext& admin) {
    const auto low_bytes = ask_core(admin.io, [&admin]() -> Result<std::uint64_t> {
      if (admin.runner.leads() || (admin.pair != nullptr && admin.pair->status().peer.in_sync))
        return admin.config.store.low_bytes;
      return failure(
          "This node is neither the primary nor in sync, so its data may be outdated. Download the "
          "backup from the primary.");
    });
    if (!low_bytes) return tl::unexpected(low_bytes.error());
    if (auto room = check_room_for_copy(admin.data_dir, *low_bytes); !room)
      return tl::unexpected(std::move(room.error()));
    std::shared_ptr<BackupDownload> last;  // Outlives the lock, because its destructor may block.
    const std::lock_guard lock(mutex_);
    last = current_.lock();
    if (last && !last->has_ended())
      return failure("Another backup is being downloaded. Try again when it is done.");
    const auto download = std::make_shared<BackupDownload>(admin, *low_bytes);
    current_ = download;
    return RowSource([download](std::vector<Json>& rows) { return download->next(rows); });
  }

  std::optional<Download> redeem(std::string_view ticket) {
    std::unique_lock lock(mutex_);
    const std::shared_ptr<BackupDownload> download = current_.lock();
    lock.unlock();
    if (!download || !download->redeem(ticket)) return std::nullopt;
    // The request may end before its body is asked for.
    const std::shared_ptr<BackupDownload> held(download.get(), [download](BackupDownload*) {
      download->end(failure("The download is incomplete. The connection was closed."));
    });
    return Download{download->file_name(), download->bytes(),
                    [held](const Download::Write& write) { return held->send(write); }};
  }

 private:
  std::mutex mutex_;
  std::weak_ptr<BackupDownload> current_;
};

}  // namespace

void add_backup_handlers(HandlerTable& table) {
  table.add("backup status", list_backup_states, Times::wall);
  const auto downloads = std::make_shared<BackupDownloads>();
  table.add_rows(
      "backup download",
      [downloads, &admin = table.admin()](const Json&) { return downloads->start(admin); },
      Times::wall);
  table.set_download([downloads](std::string_view ticket) { return downloads->redeem(ticket); });
}

}  // namespace tandemq
