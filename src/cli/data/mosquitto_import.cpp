#include "cli/data/mosquitto_import.hpp"

#include "admin/migrate/mosquitto/mosquitto_db.hpp"
#include "admin/migrate/mosquitto/mosquitto_sqlite.hpp"
#include "base/fmt.hpp"
#include "base/os/descriptor.hpp"
#include "base/os/path_owner.hpp"
#include "base/platform.hpp"
#include "cli/data/import_sender.hpp"
#include "cli/data/imported_database.hpp"
#include "cli/data/offline_broker.hpp"
#include "cli/data/transfer.hpp"
#include "cli/output.hpp"
#include "cli/printer.hpp"
#include "cli/settings_source.hpp"
#include "cli/terminal.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

namespace tandemq {
namespace {

constexpr std::uint64_t kRefusalsShownMax = 20;
constexpr std::uint64_t kReleaseEvery = 10'000;  // The number of lines between calls to release().

// Maps a file of any size into memory, read-only.
class MappedFile {
 public:
  explicit MappedFile(const std::string& path) {
    const auto file = Descriptor::open(path, O_RDONLY);
    if (!file) return;
    struct stat info {};
    is_open_ = ::fstat(file.number(), &info) == 0 && S_ISREG(info.st_mode);
    size_ = is_open_ ? static_cast<std::size_t>(info.st_size) : 0;
    if (size_ > 0) data_ = ::mmap(nullptr, size_, PROT_READ, MAP_PRIVATE, file.number(), 0);
    is_open_ = is_open_ && data_ != MAP_FAILED;
  }
  ~MappedFile() {
    if (is_open_ && size_ > 0) ::munmap(data_, size_);
  }
  MappedFile(const MappedFile&) = delete;
  MappedFile& operator=(const MappedFile&) = delete;

  [[nodiscard]] bool is_open() const { return is_open_; }
  [[nodiscard]] ByteView bytes() const { return {static_cast<const char*>(data_), size_}; }
  // Drops the pages that have been read. The kernel reads them again if they are needed.
  void release() const {
    if (size_ > 0) ::madvise(data_, size_, MADV_DONTNEED);
  }

 private:
  void* data_ = nullptr;
  std::size_t size_ = 0;
  bool is_open_ = false;
};

// Returns the latest modification time of the database and its SQLite WAL file, but at most `now`.
Instant written_at(const std::string& path, Instant now) {
  Instant latest{0};
  for (const std::string& one : {path, path + "-wal"}) {
    struct stat info {};
    if (::stat(one.c_str(), &info) != 0) continue;
    const std::int64_t ms = info.st_mtim.tv_sec * 1'000 + info.st_mtim.tv_nsec / 1'000'000;
    latest = std::max(latest, Instant{ms});
  }
  return std::min(latest, now);
}

Result<std::vector<std::string>> read_db(const std::string& path, const MosquittoDbOptions& info,
                                         const MosquittoSinks& sinks) {
  const MappedFile file(path);
  if (!file.is_open()) return failure("'{}' cannot be read: {}.", path, std::strerror(errno));
  const bool is_sqlite = file.bytes().starts_with("SQLite format 3");
  std::uint64_t lines = 0;
  const auto take = [&](Line&& line) {
    if (lines++ % kReleaseEvery == 0) file.release();
    sinks.broker(std::move(line));
  };
  auto report = is_sqlite ? read_mosquitto_sqlite(path, info, sinks)
                          : read_mosquitto_db(file.bytes(), info,
                                              {take, sinks.bridges, [&] { file.release(); }});
  if (report) return report;
  return failure("'{}' cannot be imported: {}", path, report.error().text);
}

// The destination of the lines: a running broker, or the store of a stopped one.
class ImportTarget {
 public:
  // `config` is the configuration file of a stopped broker. If it is empty, the running broker is
  // used, or else the default file.
  static Result<ImportTarget> find(const AdminClient& client, const std::string& config) {
    ImportTarget target;
    const auto status = client.ask("status");
    if (config.empty() && (status || status.error().cause != Error::Cause::no_broker)) {
      target.send_ = send_to(client);
      const auto settings = ask_settings(client);
      if (!settings) return failure(settings.error().text);
      target.data_dir_ = settings->config.data_dir;
      target.session_expiry_v3_s_ = settings->config.limits.session_expiry_v3_s;
      target.user_ = client.broker_user();
      return target;
    }
    const TRY(read, valid_config(read_settings(config.empty() ? kConfigFile : config)));
    TRY(opened, OfflineBroker::open(*read));
    target.data_dir_ = read->data_dir;
    target.session_expiry_v3_s_ = read->limits.session_expiry_v3_s;
    target.user_ = owner_of(read->data_dir);
    target.offline_ = std::move(*opened);
    target.send_ = [broker = target.offline_.get()](const Json& arguments) {
      return broker->import_lines(arguments);
    };
    return target;
  }

  [[nodiscard]] const ImportSender::Send& send() const { return send_; }
  [[nodiscard]] Result<ImportedDatabases> read_imports() const {
    const ActingAs acting(user_);
    return read_imported_databases(data_dir_);
  }
  Result<void> save_imports(const ImportedDatabases& all) const {
    const ActingAs acting(user_);
    return save_imported_databases(data_dir_, all);
  }
  Result<std::size_t> remove(const AdminClient& client, const ImportedDatabase& items) {
    if (offline_) return offline_->remove_imported(items);
    return remove_imported(client, items);
  }
  [[nodiscard]] std::string bridges_path() const { return data_dir_ + "/mosquitto-bridges.jsonl"; }
  void open_bridges(std::ofstream& file) const {
    const ActingAs acting(user_);
    file.open(bridges_path(), std::ios::trunc);
  }
  [[nodiscard]] bool is_offline() const { return offline_ != nullptr; }
  // Warns if the broker lacks the translated settings, which keep MQTT 3 sessions for ever.
  void note_session_expiry() const {
    if (session_expiry_v3_s_ == 0) return;
    print_note(fmt::format(
        "Once an MQTT 3 client has reconnected, its session expires after {} seconds offline. To "
        "keep such sessions as Mosquitto does, set limits.session_expiry_v3_s = 0.",
        session_expiry_v3_s_));
  }
  Result<void> keep() { return offline_ ? offline_->keep() : Result<void>(); }

 private:
  std::unique_ptr<OfflineBroker> offline_;
  ImportSender::Send send_;
  std::string data_dir_;
  std::uint32_t session_expiry_v3_s_ = 0;
  UnixUser user_;  // The broker's user.
};

// Relates the import of a database to the earlier import of the same one.
class ImportHistory {
 public:
  ImportHistory(ImportTarget& target, const std::string& path, Instant written)
      : target_(target),
        path_(std::filesystem::absolute(path).lexically_normal()),
        current_{written} {}

  // Fails if the database has changed since its last import, and may only be merged. A merge would
  // keep everything that was removed, and queue the waiting messages a second time.
  Result<void> begin(bool replaces) {
    // A member of the socket's group may import into a running broker, but cannot enter data.dir.
    if (auto read = target_.read_imports())
      all_ = std::move(*read);
    else
      print_note("warning: " + read.error().text);
    const auto earlier = all_.find(path_);
    if (earlier == all_.end() && !all_.empty())
      print_note(
          fmt::format("This database is added to the data from '{}'. Only an import from "
                      "that path with --replace removes them.",
                      all_.begin()->first));
    if (earlier == all_.end() || replaces || earlier->second.written_at == current_.written_at)
      return {};
    return failure(
        "'{}' has changed since it was last imported, so no data were imported. Add --replace to "
        "replace the sessions and retained messages of that import, including the messages queued "
        "for them here. To add the database of another Mosquitto, give it another name.",
        path_);
  }

  // Records a line. Each retained line follows its message directly.
  void add(const Line& line) {
    if (const auto* session = std::get_if<SessionLine>(&line))
      current_.clients.insert(session->client);
    if (const auto* message = std::get_if<MessageLine>(&line)) last_message_ = message->message;
    if (std::holds_alternative<RetainedLine>(line)) current_.topics.insert(last_message_->topic);
  }

  // Removes the items that only the earlier import had.
  Result<void> remove_lost(const AdminClient& client) {
    ImportedDatabase& lost = all_[path_];
    for (const std::string& name : current_.clients) lost.clients.erase(name);
    for (const std::string& topic : current_.topics) lost.topics.erase(topic);
    const std::size_t total = lost.clients.size() + lost.topics.size();
    if (total == 0) return {};
    return target_.remove(client, lost).map([total](std::size_t count) {
      print_note(fmt::format(
          "Removed {} of the {} sessions and retained messages that Mosquitto no "
          "longer has.{}",
          count, total, count == total ? "" : " Clients use, replaced or deleted the others."));
    });
  }

  void save() {
    all_[path_] = std::move(current_);
    if (const auto saved = target_.save_imports(all_); !saved)
      print_note("warning: a later import will not know about this one. " + saved.error().text);
  }

 private:
  ImportTarget& target_;
  const std::string path_;
  ImportedDatabase current_;
  ImportedDatabases all_;
  MessageRef last_message_;
};

int check_db(const std::string& path, const MosquittoDbOptions& info) {
  std::uint64_t count = 0;
  const auto report = read_db(path, info, {[&](Line&&) { ++count; }, [](Line&&) {}});
  if (!report) return print_error(report.error());
  for (const std::string& note : *report) print_note(note);
  print_note(fmt::format("{} lines would be imported.", count));
  return kExitOk;
}

}  // namespace

int import_mosquitto_db(const AdminClient& client, const Request& request, const std::string& path,
                        MosquittoDbOptions info) {
  info.written_at = written_at(path, info.now);
  if (request.arguments.value("dry_run", false)) return check_db(path, info);
  auto target = ImportTarget::find(client, request.arguments.value("config", std::string()));
  if (!target) return print_error(target.error());
  const auto on_refused = [count = std::uint64_t{0}](std::uint64_t,
                                                     const std::string& reason) mutable {
    if (++count <= kRefusalsShownMax) print_note("refused: " + reason);
    if (count == kRefusalsShownMax + 1)
      print_note("More lines were refused; the summary counts them.");
  };
  const bool replace = request.arguments.value("replace", false);
  ImportHistory history(*target, path, info.written_at);
  if (const auto begun = history.begin(replace); !begun) return print_error(begun.error());
  ImportSender sender(target->send(), replace ? ExistingSession::replace : ExistingSession::merge,
                      on_refused);
  Progress progress("lines sent");
  Result<void> sent;
  const auto to_broker = [&](Line&& line) {
    history.add(line);
    if (sent) sent = sender.add(line_text(line));
    progress.show(sender.lines());
  };
  std::ofstream bridges;
  const auto to_file = [&](Line&& line) {
    if (!bridges.is_open() && bridges.good()) target->open_bridges(bridges);
    bridges << line_text(line) << "\n";
  };
  const auto report = read_db(path, info, {to_broker, to_file});
  if (!report) return print_error(report.error());
  if (sent) sent = sender.finish();
  if (sent && replace) sent = history.remove_lost(client);
  if (!sent) return print_error(sent.error());
  if (bridges.is_open() ? !bridges.flush() : bridges.fail())
    return print_error(fmt::format("'{}' cannot be written.", target->bridges_path()));
  if (const auto kept = target->keep(); !kept) return print_error(kept.error());
  history.save();
  for (const std::string& note : *report) print_note(note);
  target->note_session_expiry();
  if (bridges.is_open())
    print_note(fmt::format("The sessions of bridges are in {}.", target->bridges_path()));
  Printer printer(*request.command, request.json, false, stdout_screen());
  std::cerr << printer.add_line(json_text(sender.totals()), info.now);
  if (target->is_offline())
    print_note("The import is complete. Start the broker now: " +
               advice_for(Advice::start_command));
  return sender.refused_count() == 0 ? kExitOk : kExitFailure;
}

}  // namespace tandemq
