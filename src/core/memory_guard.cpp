#include "core/memory_guard.hpp"

#include "base/text.hpp"
#include "os/files.hpp"
#include "os/process_limits.hpp"

#include <algorithm>
#include <string>

#include <fmt/core.h>
#include <unistd.h>

// Null unless the process uses jemalloc.
extern "C" int mallctl(const char* name, void* old, std::size_t* old_size, void* value,
                       std::size_t value_size) __attribute__((weak));

namespace tandemq {
namespace {

constexpr const char* kCgroups = "/sys/fs/cgroup";

// Returns the number in the file, or 0 for "max" or an error.
std::uint64_t bytes_in(const std::string& path) {
  return leading_number<std::uint64_t>(read_file(path).value_or("")).value_or(0);
}

// jemalloc keeps free pages for ten seconds, in each thread's arena. Under a small limit they would
// take a fifth of it.
void set_allocator_decay(std::uint64_t max_bytes) {
  constexpr std::uint64_t kSmallLimit = 512U << 20U;
  if (mallctl == nullptr || max_bytes == 0 || max_bytes > kSmallLimit) return;
  ssize_t decay_ms = 100;
  // First the default for new arenas, then the existing ones.
  mallctl("arenas.dirty_decay_ms", nullptr, nullptr, &decay_ms, sizeof decay_ms);
  unsigned count = 0;
  std::size_t size = sizeof count;
  mallctl("arenas.narenas", &count, &size, nullptr, 0);
  for (unsigned arena = 0; arena < count; ++arena)
    mallctl(fmt::format("arena.{}.dirty_decay_ms", arena).c_str(), nullptr, nullptr, &decay_ms,
            sizeof decay_ms);
}

}  // namespace

std::uint64_t cgroup_memory_max(const std::string& directory, const std::string& membership) {
  constexpr std::string_view kVersion2 = "0::";
  std::string path;
  for (const std::string_view line : split_lines(membership))
    if (line.starts_with(kVersion2)) path = line.substr(kVersion2.size());
  std::uint64_t least = 0;
  for (;;) {
    const std::uint64_t bytes = bytes_in(fmt::format("{}{}/memory.max", directory, path));
    if (bytes > 0) least = least == 0 ? bytes : std::min(least, bytes);
    if (path.empty()) return least;
    path.resize(path.rfind('/') == std::string::npos ? 0 : path.rfind('/'));
  }
}

std::uint64_t memory_available() {
  const auto machine = static_cast<std::uint64_t>(std::max(0L, ::sysconf(_SC_PHYS_PAGES))) *
                       static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const std::uint64_t group =
      cgroup_memory_max(kCgroups, read_file("/proc/self/cgroup").value_or(""));
  return group == 0 || (machine > 0 && machine < group) ? machine : group;
}

Config with_memory_limit(Config config) {
  if (config.memory.max_bytes == 0) config.memory.max_bytes = memory_available();
  return config;
}

void MemoryGuard::set_max(std::uint64_t max_bytes) {
  max_bytes_ = max_bytes > 0 ? max_bytes : memory_available();
  set_allocator_decay(max_bytes_);
}

std::uint64_t MemoryGuard::measure() const {
  // 4096 is MALLCTL_ARENAS_ALL.
  if (mallctl != nullptr && max_bytes_ > 0 && resident_bytes() > max_bytes_ / 2)
    mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
  return resident_bytes();
}

}  // namespace tandemq
