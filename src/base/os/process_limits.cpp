#include "base/os/process_limits.hpp"

#include "base/c_ptr.hpp"
#include "base/file_budget.hpp"
#include "base/os/cgroup.hpp"
#include "base/os/files.hpp"

#include <algorithm>
#include <atomic>
#include <cstdio>

#include <linux/capability.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace tandemq {
namespace {

// The process and kernel memory of one client without TLS, with some messages in transit.
constexpr std::uint64_t kClientBytes = 32 << 10;

// The capabilities of the calling thread.
struct ThreadCapabilities {
  bool read() { return ::syscall(SYS_capget, &head, data) == 0; }
  bool write() { return ::syscall(SYS_capset, &head, data) == 0; }

  __user_cap_header_struct head{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {};
};
constexpr std::uint32_t kNetRawBit = 1U << CAP_NET_RAW;

CgroupLimits own_cgroup_limits() {
  return read_cgroup_limits(read_file("/proc/self/mountinfo").value_or(""),
                            read_file("/proc/self/cgroup").value_or(""));
}

std::uint64_t read_memory_available() {
  const auto machine = static_cast<std::uint64_t>(std::max(0L, ::sysconf(_SC_PHYS_PAGES))) *
                       static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(machine, own_cgroup_limits().memory_bytes);
}

std::atomic<std::uint64_t>& cached_memory_available() {
  static std::atomic<std::uint64_t> bytes = read_memory_available();
  return bytes;
}

}  // namespace

std::uint64_t resident_bytes() {
  unsigned long long pages = 0;
  const CPtr<std::FILE, ::fclose> file(std::fopen("/proc/self/statm", "r"));
  if (file == nullptr) return 0;
  const int read = std::fscanf(file.get(), "%*u %llu", &pages);
  return read == 1 ? pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE)) : 0;
}

std::uint64_t memory_available() {
  return cached_memory_available();
}

void refresh_memory_available() {
  cached_memory_available() = read_memory_available();
}

std::uint32_t processors_available() {
  cpu_set_t mask;  // Too small for a machine with more than 1,024 processors.
  const long allowed = ::sched_getaffinity(0, sizeof mask, &mask) == 0
                           ? CPU_COUNT(&mask)
                           : ::sysconf(_SC_NPROCESSORS_ONLN);
  return static_cast<std::uint32_t>(
      std::min(static_cast<std::uint64_t>(std::max(allowed, 1L)), own_cgroup_limits().processors));
}

std::uint64_t open_files_max() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

void raise_open_files_max() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  static_cast<void>(::setrlimit(RLIMIT_NOFILE, &limit));  // On failure the old limit remains.
}

std::uint32_t clients_max(std::uint32_t wanted, std::uint64_t files_max,
                          std::uint64_t memory_bytes) {
  std::uint64_t most = files_max > 0 ? split_file_limit(files_max).clients : UINT32_MAX;
  if (wanted > 0) return static_cast<std::uint32_t>(std::min<std::uint64_t>(wanted, most));
  if (memory_bytes > 0) most = std::min(most, memory_bytes / kClientBytes);
  return static_cast<std::uint32_t>(std::max<std::uint64_t>(most, 1));
}

std::optional<bool> has_cap_net_raw() {
  ThreadCapabilities own;
  if (!own.read()) return std::nullopt;
  return (own.data[0].effective & kNetRawBit) != 0;
}

void raise_cap_net_raw() {
  ThreadCapabilities own;
  if (!own.read() || (own.data[0].permitted & ~own.data[0].effective & kNetRawBit) == 0) return;
  own.data[0].effective |= kNetRawBit;
  static_cast<void>(own.write());  // After a failure has_cap_net_raw() stays false.
}

}  // namespace tandemq
