// BufferSizes: the bounds of the broker's buffers and caches. Each one is a share of the memory
// limit, up to a size beyond which more memory gains nothing. Plain values.
#pragma once

#include "config/store_config.hpp"

#include <cstdint>

namespace tandemq {

struct BufferSizes {
  std::uint64_t bodies_bytes = 0;      // Messages in memory: memory.message_cache_bytes, or less.
  std::uint64_t unwritten_bytes = 0;   // Messages without a row, before clients are slowed.
  std::uint64_t backlog_bytes = 0;     // Records that wait for the log, before clients are slowed.
  std::uint64_t recent_log_bytes = 0;  // Records that the standby no longer needs from memory.
  std::uint64_t memtable_bytes = 0;    // Rows in memory, before RocksDB writes them to files.
  std::uint64_t cache_bytes = 0;       // RocksDB's block cache.
  std::uint64_t hashes_bytes = 0;      // Argon2id hashes that run at the same time.
  // Incomplete packets of one network thread, from clients before and after their login.
  std::uint64_t connect_input_bytes = 0;
  std::uint64_t input_bytes = 0;
};

// Returns the sizes for `memory.max_bytes`, where 0 means no limit. To follow the limit of the
// cgroup or the machine, pass the result of with_memory_limit().
BufferSizes buffer_sizes(const MemoryConfig& memory);

}  // namespace tandemq
