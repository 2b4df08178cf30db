#include "config/buffer_sizes.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::uint64_t kMegabyte = 1U << 20U;

}  // namespace

BufferSizes buffer_sizes(const MemoryConfig& memory) {
  constexpr std::uint64_t kLimitMin = 64 * kMegabyte;  // Smaller buffers would save little.
  const std::uint64_t limit =
      memory.max_bytes == 0 ? UINT64_MAX : std::max(memory.max_bytes, kLimitMin);
  BufferSizes sizes;
  // Leave room for the other buffers and the program, which need a larger share of a small limit.
  const std::uint64_t spare = limit - std::min(limit, 96 * kMegabyte);
  sizes.bodies_bytes = std::min(memory.message_cache_bytes, std::max(limit / 16, spare / 4));
  sizes.unwritten_bytes = limit / 64;
  sizes.backlog_bytes = std::min(32 * kMegabyte, limit / 64);
  sizes.recent_log_bytes = std::min(32 * kMegabyte, limit / 64);
  sizes.memtable_bytes = std::min(64 * kMegabyte, limit / 32);
  sizes.cache_bytes = std::min(32 * kMegabyte, limit / 64);
  sizes.hashes_bytes = limit / 4;
  sizes.connect_input_bytes = std::min(32 * kMegabyte, limit / 16);
  sizes.input_bytes = std::min(256 * kMegabyte, limit / 4);
  sizes.handshake_bytes = std::min(512 * kMegabyte, limit / 16);
  return sizes;
}

BufferSizes buffer_sizes(const MemoryConfig& memory, const StoreConfig& store) {
  BufferSizes sizes = buffer_sizes(memory);
  if (store.low_bytes >= StoreConfig().low_bytes) return sizes;
  const std::uint64_t bytes_max = std::max(store.low_bytes / 16, kMegabyte);
  sizes.unwritten_bytes = std::min(sizes.unwritten_bytes, bytes_max);
  sizes.memtable_bytes = std::min(sizes.memtable_bytes, bytes_max);
  return sizes;
}

}  // namespace tandemq
