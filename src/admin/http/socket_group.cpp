#include "admin/http/socket_group.hpp"

#include "base/platform.hpp"

#include <array>
#include <cerrno>
#include <cstring>

#include <grp.h>
#include <unistd.h>

namespace tandemq {

Result<void> set_socket_group(const std::string& socket_path, const std::string& group,
                              bool is_default) {
  constexpr std::size_t kGroupBytes = 65'536;
  if (group.empty()) return {};
  std::array<char, kGroupBytes> buffer{};
  ::group entry{};
  ::group* found = nullptr;
  ::getgrnam_r(group.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr && is_default) return {};
  if (found == nullptr)
    return failure(
        "admin.group = '{}': there is no such group; {} stays with the group of the process", group,
        socket_path);
  if (::chown(socket_path.c_str(), static_cast<uid_t>(-1), found->gr_gid) == 0) return {};
  if (is_default && in_container()) return {};  // An image runs with any user and group.
  return failure(
      "admin.group = '{}': {} cannot be given to it: {}; the broker's user must be in this group",
      group, socket_path, std::strerror(errno));
}

}  // namespace tandemq
