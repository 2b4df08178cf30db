// MemoryGuard: measures the memory of the process and its limit twice a second, and reports both.
// Above half of the limit it first makes the allocator return free memory to the system. The rules
// for clients are in broker/memory_pressure. Owned by node; core thread.
#pragma once

#include "config/config.hpp"

#include <cstdint>
#include <functional>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

// What the cgroup of this process allows, or what the machine has, if that is less; 0: not known.
std::uint64_t memory_available();
// Returns a copy in which a memory.max_bytes of 0 is replaced by memory_available().
Config with_memory_limit(Config config);
// The least `memory.max` on the way from a cgroup to the root of `directory`, where cgroups of
// version 2 are mounted; 0: there is none. `membership` is the text of /proc/self/cgroup.
std::uint64_t cgroup_memory_max(const std::string& directory, const std::string& membership);

class MemoryGuard {
 public:
  using Tell = std::function<void(std::uint64_t resident_bytes, std::uint64_t max_bytes)>;

  MemoryGuard(asio::io_context& io, std::uint64_t max_bytes, Tell tell);

  void start();
  // memory.max_bytes; 0: what is available.
  void set_max(std::uint64_t max_bytes);

 private:
  void look();

  std::uint64_t max_bytes_ = 0;
  Tell tell_;
  asio::steady_timer timer_;
};

}  // namespace tandemq
