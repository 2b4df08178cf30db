#include "storage/recovery/restore.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/os/files.hpp"
#include "base/os/path_owner.hpp"
#include "storage/recovery/timeline.hpp"
#include "storage/recovery/verify.hpp"

#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kProgressBytes = 256ULL << 20;
constexpr std::uint64_t kProgressRecords = 100'000;
constexpr std::size_t kAppendBytes = 1U << 20U;  // The size of one batch of records.
// The name of the marker file. It is among RocksDB's files, so that it moves with them, but no
// checkpoint copies it.
constexpr const char* kMark = "restored";

bool exists(const std::string& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

// Returns whether a process has the store open, in which case RocksDB holds a lock on LOCK.
bool is_in_use(const std::string& store) {
  const auto file = Descriptor::open(store + "/LOCK", O_RDWR);
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return file && ::fcntl(file.number(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

class Restorer {
 public:
  Restorer(const RestoreRequest& request, const std::function<void(const std::string&)>& progress)
      : request_(request),
        progress_(progress),
        target_(request.data_dir),
        backup_(request.backup),
        backup_store_(request.unpack ? "" : request.backup + "/store"),
        archive_(request.archive),
        data_dir_(target_.for_owner()),
        staging_(path("restore.tmp")) {}

  Result<Restored> run() {
    // A copy that root has made of a backup keeps its links, and these then belong to root.
    std::error_code ignored;
    if (!request_.unpack && fs::is_symlink(request_.backup + "/store", ignored))
      return failure(request_.backup + "/store is a symbolic link, and a backup has none");
    auto restored = restore();
    if (restored) return restored;
    std::string text = restored.error().text;
    for (const OwnedPath* one : {&target_, &backup_, &backup_store_, &archive_})
      text = one->with_original_path(std::move(text));
    return failure(std::move(text), left_changed_ ? Error::Cause::damage : Error::Cause::other);
  }

 private:
  Result<Restored> restore() {
    const ActingAs writer(target_.owner());
    if (!request_.unpack) {
      const ActingAs reader(backup_.owner());
      TRY(backup, read_backup(backup_.for_owner()));
      result_.backup = std::move(*backup);
    }
    TRY(done, check_data_dir());
    done = copy();
    if (done && !request_.archive.empty()) done = roll_forward();
    if (done) done = verify();
    if (done) done = install();
    std::error_code ignored;
    fs::remove_all(staging_, ignored);
    if (!done) return tl::unexpected(done.error());
    return result_;
  }

  [[nodiscard]] std::string path(const char* name) const {
    return fmt::format("{}/{}", data_dir_, name);
  }

  [[nodiscard]] Result<void> check_data_dir() const {
    std::error_code error;
    fs::create_directories(data_dir_, error);
    if (error) return failure("{} cannot be made: {}", request_.data_dir, error.message());
    if (is_in_use(path("store")))
      return failure("a node is running on {}: stop it first", request_.data_dir);
    const bool occupied = exists(path("store")) || exists(path("store.new"));
    if (occupied && !request_.replace)
      return failure(request_.data_dir +
                     " holds a store already; --replace moves it to data.dir/quarantine");
    return {};
  }

  Result<void> copy() {
    std::error_code error;
    fs::remove_all(staging_, error);  // Removes the leftovers of an interrupted restore.
    if (error) return failure("{} cannot be removed: {}", staging_, error.message());
    if (auto made = make_private_directory(staging_); !made) return made;
    if (request_.unpack) {
      progress_("unpacking the backup");
      return request_.unpack(staging_).map(
          [this](const Backup& backup) { result_.backup = backup; });
    }
    const ActingAs reader(backup_store_.owner());
    const std::string source = backup_store_.for_owner();
    if (auto plain = check_no_links(source); !plain) return plain;
    std::uint64_t reported = 0;
    return copy_directory(
        source, staging_, target_.owner(), [&](std::uint64_t done, std::uint64_t total) {
          if (done < reported + kProgressBytes) return;
          reported = done;
          progress_(
              fmt::format("copying the backup: {} of {}", format_bytes(done), format_bytes(total)));
        });
  }

  // Appends the archived records that follow the backup.
  Result<void> roll_forward() {
    RocksOptions options;
    options.directory = staging_;
    options.create_if_missing = false;
    TRY(store, RocksStore::open(std::move(options)));
    const TRY(history, choose_history(**store));
    result_.timeline = history->timeline;
    Position at = result_.backup.position;
    if (at == history->last) return {};
    std::vector<Record> records;
    std::size_t bytes = 0;
    const auto append = [&] {
      const ActingAs writer(target_.owner());
      (*store)->append(records);
      records.clear();
      bytes = 0;
    };
    const auto read = replay(history->segments, [&](const OpenedRecord& record, ByteView sealed) {
      at = record.position;
      records.push_back({record.position, std::string(sealed)});
      bytes += sealed.size();
      if (bytes >= kAppendBytes) append();
      if (++result_.archived % kProgressRecords == 0)
        progress_(fmt::format("appending from the archive: {} records", result_.archived));
      return at.lsn < history->last.lsn;
    });
    if (!read) return tl::unexpected(read.error());
    if (at != history->last) return failure("the archive has changed during the restore");
    append();
    (*store)->sync();
    return {};
  }

  Result<bool> replay(const std::vector<Segment>& segments,
                      const std::function<bool(const OpenedRecord&, ByteView)>& visit) {
    const ActingAs reader(archive_.owner());
    return read_history(segments, result_.backup.position, visit);
  }

  [[nodiscard]] Result<ArchivedHistory> choose_history(const Store& store) const {
    HistoryRequest search{result_.backup.position, result_.backup.created_at, request_.until,
                          request_.timeline};
    if (store.last_lsn() >= store.first_lsn()) {
      const auto read = store.read(store.last_lsn(), [&](Lsn, ByteView bytes) {
        if (const auto record = open_record(bytes)) search.backup_at = record->at;
        return false;
      });
      if (!read) return tl::unexpected(read.error());
    }
    if (request_.until && *request_.until < search.backup_at)
      return failure("the backup has changes made after --until: use an older one");
    progress_("searching the archive");
    const ActingAs reader(archive_.owner());
    auto history = find_history(archive_.for_owner(), search);
    if (history)
      for (const std::uint32_t timeline : history->unrelated)
        progress_(fmt::format("timeline {} does not continue this backup", timeline));
    return history;
  }

  Result<void> verify() {
    progress_("verifying");
    const TRY(verified, verify_directory(staging_, progress_));
    if (!verified->valid()) return failure("the backup is damaged:\n" + report_of(*verified));
    if (result_.archived == 0 && verified->digest != result_.backup.digest)
      return failure("the backup does not match backup.json: the digests differ");
    result_.position = verified->position;
    result_.last_at = verified->last_at;
    result_.sessions = verified->sessions;
    result_.messages = verified->messages;
    result_.digest = verified->digest;
    return {};
  }

  // Moves the new store into place. After a crash, the next start renames store.new if store is
  // missing.
  Result<void> install() {
    Result<void> done = write_file(fmt::format("{}/{}", staging_, kMark), "");
    if (done) done = sync_directory(staging_);
    if (!done) return done;
    const std::string aside = fmt::format("{}/{}", path("quarantine"), request_.now.ms);
    const bool old = exists(path("store"));
    const bool old_new = exists(path("store.new"));
    std::error_code error;
    if (old || old_new) fs::create_directories(aside, error);
    if (error) done = failure("{} cannot be made: {}", aside, error.message());
    // Without its bases, no file of this node counts as an edit of the restored configuration.
    const std::string bases = path("config.bases");
    if (done && exists(bases)) done = move(bases, bases + ".old");
    if (done && old_new) done = move(path("store.new"), aside + "/store.new");
    if (done) done = move(staging_, path("store.new"));
    if (done && old) done = move(path("store"), aside + "/store");
    if (done) done = move(path("store.new"), path("store"));
    if (done) done = sync_directory(data_dir_);
    if (!done) {
      const std::string rest = undo_moves();
      fs::remove(aside, error);  // Succeeds only if the directory is empty.
      return failure("the restored store cannot be put in place: {}{}", done.error().text, rest);
    }
    fs::remove(bases + ".old", error);
    if (old || old_new) result_.moved_to = target_.with_original_path(aside);
    return {};
  }

  Result<void> move(const std::string& from, const std::string& to) {
    std::error_code error;
    fs::rename(from, to, error);
    if (error) return failure("{} cannot be moved to {}: {}", from, to, error.message());
    moves_.emplace_back(from, to);
    return {};
  }

  // Returns the end of the error message, which is empty if all files are back.
  std::string undo_moves() {
    std::error_code error;
    while (!moves_.empty()) {
      fs::rename(moves_.back().second, moves_.back().first, error);
      if (error) break;
      moves_.pop_back();
    }
    const Result<void> synced = sync_directory(data_dir_);
    left_changed_ = error || !synced;
    if (!error) return synced ? "" : ". The files were moved back, but " + synced.error().text;
    std::string text = fmt::format(
        ". Undoing that has failed too: {}. Run, in this order, as the owner of data.dir (not as "
        "root):",
        error.message());
    for (auto one = moves_.rbegin(); one != moves_.rend(); ++one)
      text += fmt::format("\n  mv -T {} {}", one->second, one->first);
    return text;
  }

  const RestoreRequest& request_;
  const std::function<void(const std::string&)>& progress_;
  const OwnedPath target_;
  const OwnedPath backup_;
  const OwnedPath backup_store_;
  const OwnedPath archive_;
  const std::string data_dir_;
  const std::string staging_;
  std::vector<std::pair<std::string, std::string>> moves_;  // The old and the new path of each.
  bool left_changed_ = false;                               // Undoing the moves has failed.
  Restored result_;
};

std::string mark_of(const std::string& data_dir) {
  return fmt::format("{}/store/{}", data_dir, kMark);
}

}  // namespace

bool is_restored(const std::string& data_dir) {
  return exists(mark_of(data_dir));
}

Result<void> clear_restored_mark(const std::string& data_dir) {
  std::error_code error;
  fs::remove(mark_of(data_dir), error);
  if (error) return failure("{} cannot be removed: {}", mark_of(data_dir), error.message());
  return sync_directory(data_dir + "/store");
}

Result<Restored> restore_backup(const RestoreRequest& request,
                                const std::function<void(const std::string&)>& progress) {
  return Restorer(request, progress).run();
}

}  // namespace tandemq
