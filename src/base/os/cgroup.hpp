// Reads the memory limit and the CPU quota of a process from its cgroups, in version 1, version 2
// or both. The function blocks only on kernel files; any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace tandemq {

// The strictest limits of a cgroup and its ancestors. UINT64_MAX means no limit; cgroup 1 may
// report another number beyond any machine instead.
struct CgroupLimits {
  std::uint64_t memory_bytes = UINT64_MAX;
  std::uint64_t processors = UINT64_MAX;  // The CPU quota, rounded up to whole processors.
};

// Returns the limits of a process. `mounts` is the text of /proc/self/mountinfo, and `membership`
// that of /proc/self/cgroup. A file that is missing or unreadable sets no limit. Mounts outside
// the directory `top` are ignored, because they may show the cgroups of other processes.
CgroupLimits read_cgroup_limits(std::string_view mounts, std::string_view membership,
                                std::string_view top = "/sys/fs/cgroup");

}  // namespace tandemq
