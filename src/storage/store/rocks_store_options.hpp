// The options with which RocksDB is opened, and the order of its column families. The source gives
// the reason for each choice. Private to src/storage/store.
#pragma once

#include "base/wire.hpp"
#include "storage/store/rocks_store.hpp"

#include <memory>
#include <string>
#include <vector>

#include <rocksdb/db.h>
#include <rocksdb/options.h>

namespace tandemq {

rocksdb::DBOptions database_options(const RocksOptions& options);
// Returns the default column family, followed by one for each Table in order.
std::vector<rocksdb::ColumnFamilyDescriptor> column_families(const RocksOptions& options);

// Calls DB::Open(), which yields a raw pointer or a unique_ptr, depending on RocksDB's version.
rocksdb::Status open_rocksdb(const rocksdb::DBOptions& options, const std::string& directory,
                             const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
                             std::vector<rocksdb::ColumnFamilyHandle*>& handles,
                             std::unique_ptr<rocksdb::DB>& db);

inline rocksdb::Slice slice(ByteView bytes) {
  return {bytes.data(), bytes.size()};
}
inline ByteView view(const rocksdb::Slice& bytes) {
  return {bytes.data(), bytes.size()};
}

}  // namespace tandemq
