// MemoryGuard: measures the memory of the process, and holds its limit. The effects on clients are
// in broker/memory_pressure. Owned by Node; core thread.
#pragma once

#include "config/config.hpp"

#include <cstdint>

namespace tandemq {

// Returns a copy in which a memory.max_bytes of 0 is replaced by the limit of the cgroup or the
// machine (memory_available() in base/os/process_limits.hpp).
Config with_memory_limit(Config config);

class MemoryGuard {
 public:
  // Also starts the allocator's thread that returns free memory, unless that thread is running.
  explicit MemoryGuard(std::uint64_t max_bytes);

  // Sets the limit to memory.max_bytes, or to memory_available() if that is 0.
  void set_max(std::uint64_t max_bytes);
  [[nodiscard]] std::uint64_t max_bytes() const { return max_bytes_; }
  // Returns the resident memory in bytes. Above half of the limit, first makes the allocator return
  // free memory to the system.
  [[nodiscard]] std::uint64_t measure() const;

 private:
  std::uint64_t max_bytes_ = 0;
};

}  // namespace tandemq
