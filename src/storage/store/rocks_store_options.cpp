#include "storage/store/rocks_store_options.hpp"

#include "base/file_budget.hpp"
#include "base/os/files.hpp"
#include "base/os/process_limits.hpp"

#include <algorithm>

#include <rocksdb/cache.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>
#include <rocksdb/version.h>

namespace tandemq {
namespace {

constexpr std::uint64_t kMiB = 1ULL << 20;

// A file with many deletions within a window of entries is compacted at once. Otherwise the remains
// of a drained queue would use space until enough other files are written.
constexpr std::size_t kDeletionWindow = 1'024;
constexpr std::size_t kDeletionsMax = 512;

constexpr std::size_t kSummaryBlockBytes = 32'768;

rocksdb::BlockBasedTableOptions file_options(const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::BlockBasedTableOptions files;
  files.block_cache = cache;
  // The cache's limit then covers index and filter blocks too.
  files.cache_index_and_filter_blocks = true;
  files.pin_l0_filter_and_index_blocks_in_cache = true;
  files.format_version = 5;
  files.checksum = rocksdb::kXXH3;
  return files;
}

rocksdb::ColumnFamilyOptions table_options(const RocksOptions& options,
                                           const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = options.memtable_bytes;
  family.max_write_buffer_number = 2;  // One grows while one is written to a file.
  family.compaction_style = rocksdb::kCompactionStyleLevel;
  family.level_compaction_dynamic_level_bytes = true;
  // A compaction needs room for a copy of its input, so a small disk gets small files and levels.
  family.target_file_size_base = std::min(64 * kMiB, disk_size_of(options.directory) / 128);
  family.max_bytes_for_level_base = 4 * family.target_file_size_base;
  family.compression = rocksdb::kLZ4Compression;
  // No insert hints: with them and DeleteRange in one column family, 7.8.3 loses keys.
  family.table_properties_collector_factories = {
      rocksdb::NewCompactOnDeletionCollectorFactory(kDeletionWindow, kDeletionsMax)};
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(file_options(cache)));
  return family;
}

// Summaries are only scanned, and damage to them loses nothing, so their blocks can be large. Most
// of their bytes are digests, which do not compress.
rocksdb::ColumnFamilyOptions summary_options(const RocksOptions& options,
                                             const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::ColumnFamilyOptions family = table_options(options, cache);
  rocksdb::BlockBasedTableOptions files = file_options(cache);
  files.block_size = kSummaryBlockBytes;
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(files));
  family.compression = rocksdb::kNoCompression;
  return family;
}

}  // namespace

rocksdb::DBOptions database_options(const RocksOptions& options) {
  rocksdb::DBOptions db;
  db.create_if_missing = options.create_if_missing;
  db.create_missing_column_families = true;
  db.paranoid_checks = true;

  db.atomic_flush = true;           // Without its WAL, all tables must be flushed together.
  db.max_bgerror_resume_count = 0;  // A write error ends this process; nothing is retried.

  // One thread writes.
  db.unordered_write = false;
  db.enable_pipelined_write = false;
  db.allow_concurrent_memtable_write = false;
  db.enable_write_thread_adaptive_yield = false;
  db.db_write_buffer_size = 3 * options.memtable_bytes;

  // Without a limit, a large store would use up the descriptors that are meant for clients.
  db.max_open_files = static_cast<int>(split_file_limit(open_files_max()).tables);
  db.table_cache_numshardbits = 2;  // The limit is divided among the shards.
  db.max_background_jobs = 2;
  db.allow_fallocate = false;  // Each new file would briefly take 70 MB, and fill a small disk.
  db.bytes_per_sync = kMiB;    // Write a large file back gradually, not all at its fsync.
  db.compaction_readahead_size = kMiB;
  db.avoid_unnecessary_blocking_io = true;  // A reader does not delete files.

  db.info_log_level = rocksdb::InfoLogLevel::WARN_LEVEL;
  db.max_log_file_size = kMiB;
  db.keep_log_file_num = 3;
  db.stats_dump_period_sec = 0;
  db.stats_persist_period_sec = 0;
  db.max_manifest_file_size = 16 * kMiB;
  return db;
}

std::vector<rocksdb::ColumnFamilyDescriptor> column_families(const RocksOptions& options) {
  // Use one shard, because a file's index must fit into it and few threads read.
  const std::shared_ptr<rocksdb::Cache> cache = rocksdb::NewLRUCache(options.cache_bytes, 0);
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  families.emplace_back(rocksdb::kDefaultColumnFamilyName, summary_options(options, cache));
  for (std::size_t i = 0; i < kTableCount; ++i) {
    families.emplace_back(std::string(name(static_cast<Table>(i))), table_options(options, cache));
  }
  return families;
}

rocksdb::Status open_rocksdb(const rocksdb::DBOptions& options, const std::string& directory,
                             const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
                             std::vector<rocksdb::ColumnFamilyHandle*>& handles,
                             std::unique_ptr<rocksdb::DB>& db) {
#if ROCKSDB_MAJOR >= 10
  return rocksdb::DB::Open(options, directory, families, &handles, &db);
#else
  rocksdb::DB* opened = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(options, directory, families, &handles, &opened);
  db.reset(opened);
  return status;
#endif
}

}  // namespace tandemq
