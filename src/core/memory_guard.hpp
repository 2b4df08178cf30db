// MemoryGuard: measures the memory of the process, and holds its limit. The effects on clients are
// in broker/memory_pressure. Owned by Node; core thread.
#pragma once

#include "config/config.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

// Returns the lesser of the cgroup's limit and the machine's RAM, in bytes, or 0 if unknown.
std::uint64_t memory_available();
// Returns a copy in which a memory.max_bytes of 0 is replaced by memory_available().
Config with_memory_limit(Config config);
// Returns the smallest `memory.max` of a cgroup and its ancestors, or 0 if none is set. `directory`
// is the cgroup v2 mount point, and `membership` the text of /proc/self/cgroup.
std::uint64_t cgroup_memory_max(const std::string& directory, const std::string& membership);

class MemoryGuard {
 public:
  explicit MemoryGuard(std::uint64_t max_bytes) { set_max(max_bytes); }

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
