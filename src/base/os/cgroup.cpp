#include "base/os/cgroup.hpp"

#include "base/os/files.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {
namespace {

struct CgroupMount {
  std::string root;     // The cgroup that is visible at the mount point.
  std::string point;    // The mount point.
  std::string options;  // In version 1, the options name the controllers.
  bool is_version_2 = false;
};

// Parses "ID PARENT DEVICE ROOT POINT OPTIONS... - TYPE SOURCE OPTIONS". Returns nothing for other
// file systems.
std::optional<CgroupMount> parse_cgroup_mount(std::string_view line) {
  const std::size_t dash = line.find(" - cgroup");
  if (dash == std::string_view::npos) return std::nullopt;
  const std::vector<std::string> mount = split_words(line.substr(0, dash));
  const std::vector<std::string> system = split_words(line.substr(dash));
  if (mount.size() < 5) return std::nullopt;
  return CgroupMount{mount[3], mount[4], system.back(), system[1] == "cgroup2"};
}

// Returns the cgroup of the process in the mounted hierarchy. A line of `membership` is
// "ID:CONTROLLERS:PATH", without controllers in version 2.
std::string_view cgroup_in(const CgroupMount& mount, std::string_view membership) {
  for (std::string_view line : split_lines(membership)) {
    take_until(line, ':');
    const std::string controllers(take_until(line, ':'));
    const bool is_mounted =
        ("," + mount.options + ",").find("," + controllers + ",") != std::string::npos;
    if (mount.is_version_2 ? controllers.empty() : is_mounted) return line;
  }
  return {};
}

// Returns the path of `cgroup` below the mount point. A container runtime mounts only the
// container's cgroup, which may have another name in the process's cgroup namespace. So the mount
// point itself stands for a cgroup that is not below it.
std::string path_below(const CgroupMount& mount, std::string_view cgroup) {
  const std::string root = mount.root == "/" ? "" : mount.root;
  if (!cgroup.starts_with(root + "/") || cgroup == "/") return {};
  cgroup.remove_prefix(root.size());
  return cgroup.starts_with("/..") ? std::string() : std::string(cgroup);
}

// Lowers `limits` to those of one cgroup. The values "max" and "-1" do not parse, so they set no
// limit.
void apply_cgroup(const std::string& directory, bool is_version_2, CgroupLimits& limits) {
  const auto text_in = [&](const char* name) { return read_file(directory + name).value_or(""); };
  const auto limit_memory = [&](std::string_view text) {
    const std::uint64_t bytes = leading_number<std::uint64_t>(text).value_or(0);
    if (bytes > 0) limits.memory_bytes = std::min(limits.memory_bytes, bytes);
  };
  const auto limit_processors = [&](std::string_view quota_text, std::string_view period_text) {
    const std::uint64_t quota = leading_number<std::uint64_t>(quota_text).value_or(0);
    const std::uint64_t period = leading_number<std::uint64_t>(period_text).value_or(0);
    if (quota > 0 && period > 0)
      limits.processors = std::min(limits.processors, (quota - 1) / period + 1);
  };
  if (is_version_2) {
    limit_memory(text_in("/memory.max"));
    limit_memory(text_in("/memory.high"));  // Above it, the kernel throttles the process.
    const std::vector<std::string> cpu = split_words(text_in("/cpu.max"));
    if (cpu.size() == 2) limit_processors(cpu[0], cpu[1]);
    return;
  }
  // Unlike memory.limit_in_bytes, this value includes ancestors above the mount point.
  const std::string statistics = text_in("/memory.stat");
  for (std::string_view line : split_lines(statistics))
    if (take_word(line) == "hierarchical_memory_limit") limit_memory(line);
  limit_memory(text_in("/memory.limit_in_bytes"));
  limit_processors(text_in("/cpu.cfs_quota_us"), text_in("/cpu.cfs_period_us"));
}

}  // namespace

CgroupLimits read_cgroup_limits(std::string_view mounts, std::string_view membership,
                                std::string_view top) {
  CgroupLimits limits;
  for (const std::string_view line : split_lines(mounts)) {
    const auto mount = parse_cgroup_mount(line);
    if (!mount || !mount->point.starts_with(top)) continue;
    std::string path = path_below(*mount, cgroup_in(*mount, membership));
    for (;; path.resize(path.rfind('/'))) {
      apply_cgroup(mount->point + path, mount->is_version_2, limits);
      if (path.empty()) break;
    }
  }
  return limits;
}

}  // namespace tandemq
