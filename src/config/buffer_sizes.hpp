// BufferSizes holds the limits of the broker's buffers and caches. Each is a share of the memory
// limit, most of them capped where more memory would gain nothing. Plain values; any thread.
#pragma once

#include "config/store_config.hpp"

#include <cstdint>

namespace tandemq {

struct BufferSizes {
  std::uint64_t bodies_bytes = 0;      // The message cache: at most memory.message_cache_bytes.
  std::uint64_t unwritten_bytes = 0;   // Messages not yet in the tables; more slows clients.
  std::uint64_t backlog_bytes = 0;     // Records not yet in the WAL; more slows clients.
  std::uint64_t recent_log_bytes = 0;  // Recent records kept in memory for the standby.
  std::uint64_t memtable_bytes = 0;    // RocksDB's memtables.
  std::uint64_t cache_bytes = 0;       // RocksDB's block cache.
  std::uint64_t hashes_bytes = 0;      // All Argon2id hashes that run at the same time.
  // Incomplete packets per network thread, from clients before and after their login.
  std::uint64_t connect_input_bytes = 0;
  std::uint64_t input_bytes = 0;
  std::uint64_t handshake_bytes = 0;  // Unfinished TLS handshakes per network thread.
};

// Returns the sizes of the buffers and caches as shares of `memory.max_bytes`, where 0 means no
// limit. To follow the limit of the cgroup or the machine, pass the result of with_memory_limit().
BufferSizes buffer_sizes(const MemoryConfig& memory);
// The same, but the buffers of the tables also fit a small `store.low_bytes`. Their content still
// has to be written after the broker has begun to refuse new messages.
BufferSizes buffer_sizes(const MemoryConfig& memory, const StoreConfig& store);

}  // namespace tandemq
