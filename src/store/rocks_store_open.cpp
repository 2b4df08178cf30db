// Opening a store: what to do when its database is damaged, locked or missing. An older store has
// its log in a column family of the database, from where it is taken once.
#include "store/read_failure.hpp"
#include "store/rocks_store.hpp"
#include "store/rocks_store_options.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

using Families = std::vector<rocksdb::ColumnFamilyHandle*>;

constexpr const char* kOldLogFamily = "log";

bool is_damage(const rocksdb::Status& status) {
  // A missing file is an IOError with this subcode, or a Corruption that quotes one.
  return status.IsCorruption() || status.IsPathNotFound();
}

tl::unexpected<Error> open_failure(const rocksdb::Status& status, const std::string& directory) {
  const std::string text = status.ToString();
  const auto with = [&](const std::string& sentence, Error::Cause cause) {
    return failure(sentence + " (" + text + ")", cause);
  };
  std::error_code ignored;
  if (!fs::exists(directory, ignored) && !status.IsInvalidArgument())
    return with(
        "the directory " + directory + " cannot be made; its parent has to exist and be writable",
        Error::Cause::system);
  const auto says = [&](std::string_view words) { return text.find(words) != std::string::npos; };
  const std::string store = "the store in " + directory;
  if (is_damage(status))
    return with(
        store + " is damaged; start tandemqd once with --repair, which keeps all that can be read",
        cause_of(text));
  if (says("Permission denied") || says("Read-only file system"))
    return with(
        store + " cannot be written; give the directory and its files to the user of tandemqd",
        Error::Cause::system);
  if (says("/LOCK"))
    return with(store + " is in use by another process; stop that one first", Error::Cause::system);
  if (says("Column families not opened"))
    return with(store + " was written by a newer version of tandemq; install that version again",
                Error::Cause::newer_format);
  if (says("does not exist"))
    return with("there is no store in " + directory, Error::Cause::damage);
  return with(store + " cannot be opened", cause_of(text));
}

// RocksDB takes a directory without this file for an empty one, and would delete all the others.
bool lost_its_root(const std::string& directory) {
  std::error_code ignored;
  if (fs::exists(directory + "/CURRENT", ignored)) return false;
  const fs::directory_iterator files(directory, ignored);
  return std::any_of(begin(files), end(files), [](const fs::directory_entry& entry) {
    return entry.path().extension() == ".sst" || entry.path().extension() == ".log";
  });
}

bool has_old_log(const std::string& directory) {
  std::vector<std::string> families;
  return rocksdb::DB::ListColumnFamilies(rocksdb::DBOptions(), directory, &families).ok() &&
         std::find(families.begin(), families.end(), kOldLogFamily) != families.end();
}

// The old log, if there is one, is the last of the families.
rocksdb::Status open_database(const RocksOptions& options, const rocksdb::DBOptions& settings,
                              std::unique_ptr<rocksdb::DB>& db, Families& families) {
  if (lost_its_root(options.directory)) return rocksdb::Status::Corruption("CURRENT is missing");
  std::vector<rocksdb::ColumnFamilyDescriptor> wanted = column_families(options);
  if (has_old_log(options.directory)) wanted.emplace_back(kOldLogFamily, wanted.front().options);
  rocksdb::DB* opened = nullptr;
  const rocksdb::Status status =
      rocksdb::DB::Open(settings, options.directory, wanted, &families, &opened);
  db.reset(opened);
  return status;
}

// From the gentlest to the last resort; what it does about damage is reported.
rocksdb::Status open_or_rebuild(const RocksOptions& options, rocksdb::DBOptions settings,
                                std::unique_ptr<rocksdb::DB>& db, Families& families) {
  rocksdb::Status status = open_database(options, settings, db, families);
  if (!is_damage(status) || !options.skipped || !options.may_rebuild) return status;

  options.skipped("damaged entries of the write-ahead log in " + options.directory +
                  " are skipped: " + status.ToString());
  settings.wal_recovery_mode = rocksdb::WALRecoveryMode::kSkipAnyCorruptedRecords;
  status = open_database(options, settings, db, families);
  if (!is_damage(status)) return status;

  options.skipped("the store in " + options.directory +
                  " is rebuilt from the files that can be read; what it drops is moved to " +
                  options.directory + "/lost: " + status.ToString());
  const rocksdb::Status repaired =
      rocksdb::RepairDB(options.directory, settings, column_families(options));
  return repaired.ok() ? open_database(options, settings, db, families) : repaired;
}

bool has_file_of_log(const std::string& directory) {
  std::error_code ignored;
  const fs::directory_iterator files(directory, ignored);
  return std::any_of(begin(files), end(files), [](const fs::directory_entry& entry) {
    return LogFiles::is_file_of_log(entry.path());
  });
}

// Every store gets log-end when it is created, so a store without any file of the log has lost
// them.
Result<void> check_log_exists(const RocksOptions& options, bool is_new) {
  if (has_file_of_log(options.directory)) return {};
  const std::string lost = "all files of the log in " + options.directory + " are missing";
  if (!is_new && !options.skipped)
    return failure(lost + "; start tandemqd once with --repair, which keeps all that can be read",
                   Error::Cause::damage);
  if (!is_new) {
    options.skipped(lost);
    return {};
  }
  const std::string path = options.directory + "/" + kLogEndFile;
  const std::string bytes = encode_log_end({});
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  const bool written = file >= 0 &&
                       ::write(file, bytes.data(), bytes.size()) == std::ssize(bytes) &&
                       ::fsync(file) == 0;
  const std::string why = std::strerror(errno);
  if (file >= 0) ::close(file);
  return written ? Result<void>() : failure(path + " cannot be written: " + why);
}

}  // namespace

Result<std::unique_ptr<RocksStore>> RocksStore::open(RocksOptions options) {
  std::error_code error;
  const bool is_new = !fs::exists(options.directory + "/CURRENT", error) && !error;
  // RocksDB would leave files behind, and the next start would not see that the store is missing.
  if (is_new && !options.create_if_missing && !lost_its_root(options.directory))
    return failure("there is no store in " + options.directory);
  std::unique_ptr<RocksStore> store(new RocksStore(std::move(options)));
  rocksdb::DBOptions settings = database_options(store->options_);
  settings.listeners.push_back(store->compaction_listener());
  const rocksdb::Status status =
      open_or_rebuild(store->options_, std::move(settings), store->db_, store->families_);
  if (!status.ok()) return open_failure(status, store->options_.directory);
  if (const bool has_old_family = store->families_.size() > 1 + kTableCount; !has_old_family)
    if (auto exists = check_log_exists(store->options_, is_new); !exists)
      return tl::unexpected(exists.error());
  if (const Result<void> found = store->open_log(); !found) return tl::unexpected(found.error());
  return store;
}

Result<void> RocksStore::open_log() {
  const bool is_old = families_.size() > 1 + kTableCount;
  std::error_code error;
  if (is_old)  // The process ended while it was taken over.
    for (const auto& entry : fs::directory_iterator(options_.directory, error))
      if (LogFiles::is_file_of_log(entry.path())) fs::remove(entry.path(), error);
  auto log = LogFiles::open(
      {options_.directory, options_.skipped, options_.log_file_bytes, !options_.may_rebuild});
  if (!log) return tl::unexpected(log.error());
  log_ = std::move(*log);
  if (is_old)
    if (auto taken = take_old_log(); !taken) return taken;
  // If the row cannot be read, the whole log is kept, and recovery reports the error.
  const TableRow at = find(Table::meta, "state").value_or(TableRow());
  if (const auto found = read_tables_at(at.key, at.value))
    kept_at_ = written_at_ = found->position.lsn;
  return {};
}

Result<void> RocksStore::take_old_log() {
  constexpr std::size_t kStepBytes = 1U << 20U;
  const Family family = families_.back();
  std::string from;  // What is before it was forgotten.
  const rocksdb::Status got =
      db_->Get(rocksdb::ReadOptions(), families_.front(), "log_first", &from);
  if (!got.ok() && !got.IsNotFound() && !options_.skipped)
    return open_failure(got, options_.directory);
  Lsn next = 0;
  bool has_gap = false;
  std::vector<Record> records;
  std::size_t bytes = 0;
  const auto append = [&] {
    log_->append(records);
    records.clear();
    bytes = 0;
  };
  const auto visit = [&](ByteView key, ByteView value) {
    Record record;
    record.position.lsn = Reader(key).u64();
    has_gap = next != 0 && record.position.lsn != next;
    if (has_gap) return false;
    next = record.position.lsn + 1;
    record.bytes = std::string(value);
    bytes += value.size();
    records.push_back(std::move(record));
    if (bytes >= kStepBytes) append();
    return true;
  };
  const auto skipped = [&](ByteView, ByteView, const std::string& why) {
    options_.skipped("a part of the log cannot be read (" + why + ")");
  };
  if (auto read = walk(family, from, visit, skipped); !read) return read;
  if (has_gap) {
    const std::string lost = "the log cannot be read from record " + std::to_string(next) + " on";
    if (!options_.skipped)
      return open_failure(rocksdb::Status::Corruption(lost), options_.directory);
    options_.skipped(lost);
  }
  append();
  log_->sync();
  rocksdb::Status done = db_->DropColumnFamily(family);
  if (done.ok()) done = db_->DestroyColumnFamilyHandle(family);
  families_.pop_back();
  return done.ok() ? Result<void>() : failure("the old log cannot be removed: " + done.ToString());
}

}  // namespace tandemq
