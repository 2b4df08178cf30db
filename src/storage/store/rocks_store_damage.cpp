// Finding damage while the store is in use: the scrub, and the errors of compactions.
#include "storage/store/rocks_store.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "storage/store/disk_failure.hpp"
#include "storage/store/read_failure.hpp"
#include "storage/store/rocks_store_options.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>
#include <rocksdb/sst_file_reader.h>

namespace tandemq {
namespace {

constexpr std::size_t kScrubReadBytes = 256U << 10U;
// A log that is trimmed faster than it is scrubbed would never let the scrub reach its end.
constexpr int kScrubLogAttempts = 3;

// By default RocksDB refuses all writes after a failed compaction, which would end the process. A
// compaction that cannot read its input has changed nothing, so the node can continue to serve.
class CompactionListener final : public rocksdb::EventListener {
 public:
  CompactionListener(DamageReport& damage, std::atomic<bool>& failed)
      : damage_(damage), failed_(failed) {}

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override {
    const std::string text = error->ToString();
    const bool is_read = error->IsCorruption() || text.find("While pread") != std::string::npos ||
                         text.find("for random read") != std::string::npos;
    if (reason != rocksdb::BackgroundErrorReason::kCompaction || !is_read) return;
    failed_ = true;
    report_read_failure(damage_, "a compaction cannot read the tables: " + text);
    *error = rocksdb::Status::OK();
  }

 private:
  DamageReport& damage_;
  std::atomic<bool>& failed_;
};

// A file whose reads are paced, and fail when the pace function returns false.
class PacedFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  PacedFile(std::unique_ptr<rocksdb::FSRandomAccessFile> file, RocksStore::ScrubPace pace)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), pace_(std::move(pace)) {}

  rocksdb::IOStatus Read(std::uint64_t offset, std::size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override {
    rocksdb::IOStatus status = target()->Read(offset, size, options, result, scratch, debug);
    if (status.ok() && !pace_(result->size())) return rocksdb::IOStatus::IOError("cancelled");
    return status;
  }

 private:
  RocksStore::ScrubPace pace_;
};

class PacedFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  explicit PacedFileSystem(RocksStore::ScrubPace pace)
      : FileSystemWrapper(rocksdb::FileSystem::Default()), pace_(std::move(pace)) {}

  [[nodiscard]] const char* Name() const override { return "PacedFileSystem"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<PacedFile>(std::move(*file), pace_);
    return status;
  }

 private:
  RocksStore::ScrubPace pace_;
};

rocksdb::Status verify_table_file(const std::string& path, RocksStore::ScrubPace pace) {
  evict_from_page_cache(path);
  const auto env = rocksdb::NewCompositeEnv(std::make_shared<PacedFileSystem>(std::move(pace)));
  rocksdb::Options options;
  options.env = env.get();
  rocksdb::SstFileReader reader(options);
  const rocksdb::Status opened = reader.Open(path);
  rocksdb::ReadOptions reading;
  reading.readahead_size = kScrubReadBytes;
  return opened.ok() ? reader.VerifyChecksum(reading) : opened;
}

std::vector<std::string> live_table_files(rocksdb::DB& db) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db.GetLiveFilesMetaData(&files);
  std::vector<std::string> paths(files.size());
  std::transform(files.begin(), files.end(), paths.begin(), [](const auto& file) {
    return fmt::format("{}/{}", file.directory, file.relative_filename);
  });
  return paths;
}

void evict_files(const std::string& directory, bool (*matches)(const std::string& path)) {
  for (const std::string& name : list_directory(directory).value_or(FileNames()))
    if (const std::string path = fmt::format("{}/{}", directory, name); matches(path))
      evict_from_page_cache(path);
}

bool is_manifest_file(const std::string& path) {
  const std::string name = std::filesystem::path(path).filename();
  return name == "CURRENT" || name.starts_with("MANIFEST-");
}

}  // namespace

std::shared_ptr<rocksdb::EventListener> RocksStore::compaction_listener() {
  return std::make_shared<CompactionListener>(damage_, compaction_failed_);
}

// RocksDB would repeat the compaction every second, and stop all writes when too many files wait.
void RocksStore::pause_compactions_while_damaged() {
  const bool pause = compaction_failed_ && damage_.found();
  if (pause == std::exchange(compactions_paused_, pause)) return;
  if (!pause) compaction_failed_ = false;
  for (const Family family : families_) {
    const rocksdb::Status status =
        db_->SetOptions(family, {{"disable_auto_compactions", pause ? "true" : "false"}});
    if (!status.ok()) exit_on_disk_failure(status.ToString());
  }
}

void RocksStore::check_files() const {
  wal_->check_files();
  const auto live_files = [this] {
    std::vector<std::string> names;  // Each begins with a slash.
    std::uint64_t manifest_bytes = 0;
    db_->GetLiveFiles(names, &manifest_bytes, false).PermitUncheckedError();  // Only a flush fails.
    return names;
  };
  // A compaction may delete a file meanwhile. No start needs the OPTIONS file.
  for (const std::string& name : live_files())
    if (!name.starts_with("/OPTIONS") && is_missing(options_.directory + name) &&
        std::ranges::count(live_files(), name) > 0)
      exit_on_lost_file(options_.directory + name);
}

bool RocksStore::scrub(const ScrubPace& pace) const {
  return scrub_manifest() && scrub_wal(pace) && scrub_tables(pace);
}

// Listing the column families reads CURRENT, and verifies every record of the MANIFEST.
bool RocksStore::scrub_manifest() const {
  const auto verify = [this] {
    evict_files(options_.directory, is_manifest_file);
    std::vector<std::string> names;
    return rocksdb::DB::ListColumnFamilies(rocksdb::DBOptions(), options_.directory, &names);
  };
  if (verify().ok()) return true;
  const rocksdb::Status status = verify();  // RocksDB may have replaced the MANIFEST meanwhile.
  if (!status.ok())
    report_read_failure(damage_, fmt::format("the MANIFEST in {} cannot be read: {}",
                                             options_.directory, status.ToString()));
  return status.ok();
}

bool RocksStore::scrub_wal(const ScrubPace& pace) const {
  evict_files(options_.directory, Wal::is_wal_file);
  const Lsn last = last_lsn();
  Lsn next = first_lsn();
  for (int attempt = 0; attempt < kScrubLogAttempts && next <= last; ++attempt) {
    bool cancelled = false;
    const Result<void> done = read(next, [&](Lsn lsn, ByteView record) {
      next = lsn + 1;
      cancelled = !pace(record.size());
      return !cancelled && next <= last && next >= first_lsn();
    });
    if (cancelled || (!done && next >= trimmed_before_)) return false;
    next = std::max(next, first_lsn());
  }
  return true;
}

bool RocksStore::scrub_tables(const ScrubPace& pace) const {
  for (const std::string& path : live_table_files(*db_)) {
    bool cancelled = false;
    // An open file keeps its disk space, so the scrub stops reading a file that has been deleted.
    const rocksdb::Status status = verify_table_file(path, [&](std::uint64_t bytes) {
      cancelled = cancelled || !pace(bytes);
      return !cancelled && !is_missing(path);
    });
    if (cancelled) return false;
    if (status.ok()) continue;
    const std::vector<std::string> live = live_table_files(*db_);
    if (std::find(live.begin(), live.end(), path) == live.end()) continue;
    report_read_failure(damage_, fmt::format("{} cannot be read: {}", path, status.ToString()));
    return false;
  }
  return true;
}

}  // namespace tandemq
