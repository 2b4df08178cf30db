#include "config/buffer_sizes.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr std::uint64_t kMegabyte = 1U << 20U;

BufferSizes sizes_for(std::uint64_t limit) {
  MemoryConfig memory;
  memory.max_bytes = limit;
  return buffer_sizes(memory);
}

}  // namespace

TEST_CASE("buffers have their full size without a limit, and under a large one") {
  for (const std::uint64_t limit : {std::uint64_t{0}, 8'192 * kMegabyte}) {
    CHECK(sizes_for(limit).bodies_bytes == MemoryConfig().message_cache_bytes);
    CHECK(sizes_for(limit).memtable_bytes == 64 * kMegabyte);
    CHECK(sizes_for(limit).backlog_bytes == 32 * kMegabyte);
  }
}

TEST_CASE("the buffers of stored messages take less than half of the limit") {
  for (std::uint64_t limit = 64 * kMegabyte; limit <= 16'384 * kMegabyte; limit *= 2) {
    const BufferSizes sizes = sizes_for(limit);
    CHECK(sizes.bodies_bytes + 2 * sizes.unwritten_bytes + sizes.backlog_bytes +
              sizes.recent_log_bytes + sizes.memtable_bytes + sizes.cache_bytes <
          limit / 2);
  }
}

TEST_CASE("a tiny limit leaves usable buffers, and a small memory.message_cache_bytes applies") {
  CHECK(sizes_for(1).bodies_bytes == 4 * kMegabyte);
  CHECK(sizes_for(1).backlog_bytes == kMegabyte);
  MemoryConfig memory;
  memory.max_bytes = 128 * kMegabyte;
  memory.message_cache_bytes = kMegabyte;
  CHECK(buffer_sizes(memory).bodies_bytes == kMegabyte);
}

TEST_CASE("on a small disk, the buffers of the tables fit into store.low_bytes") {
  StoreConfig store;
  CHECK(buffer_sizes({}, store).unwritten_bytes == buffer_sizes({}).unwritten_bytes);
  CHECK(buffer_sizes({}, store).memtable_bytes == buffer_sizes({}).memtable_bytes);
  for (store.low_bytes -= 1; store.low_bytes >= 16 * kMegabyte; store.low_bytes /= 2) {
    const BufferSizes sizes = buffer_sizes({}, store);
    CHECK(2 * (sizes.unwritten_bytes + sizes.memtable_bytes) <= store.low_bytes / 4);
  }
  store.low_bytes = 0;
  CHECK(buffer_sizes({}, store).memtable_bytes == kMegabyte);
}
