// Opens a store, and handles a database that is damaged, locked or missing.
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "storage/store/read_failure.hpp"
#include "storage/store/rocks_store.hpp"
#include "storage/store/rocks_store_options.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <rocksdb/db.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

using Families = std::vector<rocksdb::ColumnFamilyHandle*>;

bool is_damage(const rocksdb::Status& status) {
  // A missing file is an IOError with this subcode, or a Corruption that quotes one.
  return status.IsCorruption() || status.IsPathNotFound();
}

tl::unexpected<Error> open_failure(const rocksdb::Status& status, const std::string& directory) {
  const std::string text = status.ToString();
  const auto with = [&](const std::string& message, Error::Cause cause) {
    return failure(fmt::format("{} ({})", message, text), cause);
  };
  std::error_code ignored;
  if (!fs::exists(directory, ignored) && !status.IsInvalidArgument())
    return with(
        fmt::format("the directory {} cannot be created; its parent must exist and be writable",
                    directory),
        Error::Cause::system);
  const auto mentions = [&](std::string_view words) {
    return text.find(words) != std::string::npos;
  };
  const std::string store = "the store in " + directory;
  if (is_damage(status)) return with(store + " is damaged", cause_of(text));
  if (mentions("Permission denied") || mentions("Read-only file system"))
    return with(
        store + " cannot be written; give the directory and its files to the user of tandemqd",
        Error::Cause::system);
  if (mentions("/LOCK"))
    return with(store + " is in use by another process; stop that one first", Error::Cause::system);
  if (mentions("Column families not opened"))
    return with(store + " was written by another version of tandemq; install that version again",
                Error::Cause::other_format);
  if (mentions("does not exist"))
    return with("there is no store in " + directory, Error::Cause::damage);
  return with(store + " cannot be opened", cause_of(text));
}

// Returns whether the database has lost its file CURRENT. RocksDB would treat the directory as
// empty, and delete the other files.
bool lacks_current_file(const std::string& directory) {
  std::error_code ignored;
  if (fs::exists(directory + "/CURRENT", ignored)) return false;
  return std::ranges::any_of(
      list_directory(directory).value_or(FileNames()),
      [](const std::string& name) { return name.ends_with(".sst") || name.ends_with(".log"); });
}

rocksdb::Status open_database(const RocksOptions& options, const rocksdb::DBOptions& settings,
                              std::unique_ptr<rocksdb::DB>& db, Families& families) {
  if (lacks_current_file(options.directory))
    return rocksdb::Status::Corruption("CURRENT is missing");
  return open_rocksdb(settings, options.directory, column_families(options), families, db);
}

// Opens the database. A damaged one is rebuilt if the options allow it, which is reported.
rocksdb::Status open_or_rebuild(const RocksOptions& options, const rocksdb::DBOptions& settings,
                                std::unique_ptr<rocksdb::DB>& db, Families& families) {
  rocksdb::Status status = open_database(options, settings, db, families);
  if (!is_damage(status) || !options.skipped || !options.may_rebuild) return status;

  options.skipped(
      fmt::format("the store in {} is rebuilt from the files that can be read; unusable files are "
                  "moved to {}/lost: {}",
                  options.directory, options.directory, status.ToString()));
  const rocksdb::Status repaired =
      rocksdb::RepairDB(options.directory, settings, column_families(options));
  return repaired.ok() ? open_database(options, settings, db, families) : repaired;
}

// Every store gets log-end when it is created, so a store without any file of the log has lost
// them.
Result<void> check_log_exists(const RocksOptions& options, bool is_new) {
  const FileNames names = list_directory(options.directory).value_or(FileNames());
  if (std::ranges::any_of(names, Wal::is_wal_file)) return {};
  const std::string lost = fmt::format("all WAL files in {} are missing", options.directory);
  if (!is_new && !options.skipped) return failure(lost, Error::Cause::damage);
  if (!is_new) {
    options.skipped(lost);
    return {};
  }
  return write_file(fmt::format("{}/{}", options.directory, kWalEndFile), encode_wal_end({}));
}

}  // namespace

Result<std::unique_ptr<RocksStore>> RocksStore::open(RocksOptions options) {
  std::error_code error;
  const bool is_new = !fs::exists(options.directory + "/CURRENT", error) && !error;
  // RocksDB would leave files behind, and the next start would not see that the store is missing.
  if (is_new && !options.create_if_missing && !lacks_current_file(options.directory))
    return failure("there is no store in " + options.directory);
  std::unique_ptr<RocksStore> store(new RocksStore(std::move(options)));
  rocksdb::DBOptions settings = database_options(store->options_);
  settings.listeners.push_back(store->compaction_listener());
  const rocksdb::Status status =
      open_or_rebuild(store->options_, settings, store->db_, store->families_);
  if (!status.ok()) return open_failure(status, store->options_.directory);
  if (auto exists = check_log_exists(store->options_, is_new); !exists)
    return tl::unexpected(exists.error());
  TRY(found, store->open_wal());
  return store;
}

Result<void> RocksStore::open_wal() {
  TRY(log, Wal::open({options_.directory, options_.skipped, options_.wal_segment_bytes,
                      !options_.may_rebuild}));
  wal_ = std::move(*log);
  // If the row cannot be read, the whole log is kept, and recovery reports the error.
  const Result<TableRow> row = find(Table::meta, "state");
  const TableRow at = row.value_or(TableRow());
  if (row && at.key.empty()) summarised_from_ = MessageId::none;  // A new store.
  if (const auto found = read_tables_meta(at.key, at.value)) {
    flushed_lsn_ = written_lsn_ = found->position.lsn;
    open_summaries(*found);
  }
  return {};
}

}  // namespace tandemq
