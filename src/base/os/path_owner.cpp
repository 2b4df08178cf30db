#include "base/os/path_owner.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr gid_t kNoGroup = 65534;
constexpr int kLinksMax = 40;  // As in the kernel.
constexpr int kGroupsMax = 1'024;
constexpr std::size_t kAccountBytes = 16'384;  // For one line of /etc/passwd or /etc/group.

UnixUser current_user() {
  UnixUser user{::geteuid(), ::getegid(), {}};
  user.groups.resize(static_cast<std::size_t>(std::max(::getgroups(0, nullptr), 0)));
  const int count = ::getgroups(static_cast<int>(user.groups.size()), user.groups.data());
  user.groups.resize(static_cast<std::size_t>(std::max(count, 0)));
  return user;
}

UnixUser user_of_account(const passwd& account) {
  UnixUser user{account.pw_uid, account.pw_gid, std::vector<gid_t>(kGroupsMax)};
  int count = kGroupsMax;
  ::getgrouplist(account.pw_name, account.pw_gid, user.groups.data(), &count);
  user.groups.resize(static_cast<std::size_t>(std::min(count, kGroupsMax)));
  return user;
}

UnixUser user_of_file(const struct stat& file) {
  std::vector<char> buffer(kAccountBytes);
  passwd account{};
  passwd* found = nullptr;
  if (file.st_uid != 0) {
    ::getpwuid_r(file.st_uid, &account, buffer.data(), buffer.size(), &found);
    if (found != nullptr) return user_of_account(account);
    return {file.st_uid, file.st_gid == 0 ? kNoGroup : file.st_gid, {}};
  }
  if (!S_ISDIR(file.st_mode) || (file.st_mode & S_IWGRP) == 0 || file.st_gid == 0) return {};
  std::vector<char> group_buffer(kAccountBytes);
  group writers{};
  group* known = nullptr;
  ::getgrgid_r(file.st_gid, &writers, group_buffer.data(), group_buffer.size(), &known);
  if (known != nullptr)
    ::getpwnam_r(writers.gr_name, &account, buffer.data(), buffer.size(), &found);
  return found == nullptr ? UnixUser() : user_of_account(account);
}

// Returns whether the link belongs to root or to the user who ran sudo.
bool is_trusted_link(const struct stat& link) {
  const char* const person = std::getenv("SUDO_UID");
  return link.st_uid == 0 || (person != nullptr && std::to_string(link.st_uid) == person);
}

// Puts the components of `path` on the stack, the first one on top.
void push_components(const std::filesystem::path& path, std::vector<std::string>& stack) {
  const std::vector<std::filesystem::path> parts(path.begin(), path.end());
  for (auto part = parts.rbegin(); part != parts.rend(); ++part)
    if (!part->empty()) stack.push_back(part->string());
}

// Switches the calling thread. It uses raw system calls, because the C library's wrappers would
// switch all threads. `real_uid` and `real_gid` set the real and saved ids; -1 keeps them.
void switch_thread(const UnixUser& user, long real_uid = -1, long real_gid = -1) {
  if (::syscall(SYS_setresuid, -1L, 0L, -1L) == 0 &&
      ::syscall(SYS_setgroups, user.groups.size(), user.groups.data()) == 0 &&
      ::syscall(SYS_setresgid, real_gid, static_cast<long>(user.gid), real_gid) == 0 &&
      ::syscall(SYS_setresuid, real_uid, static_cast<long>(user.uid), real_uid) == 0)
    return;
  std::fprintf(stderr,
               "%s: cannot switch to user %u, the owner of the broker's files: %s. Run the "
               "command as that user.\n",
               program_invocation_short_name, user.uid, std::strerror(errno));
  std::_Exit(1);
}

}  // namespace

ActingAs::ActingAs(const UnixUser& user) : switched_(::getuid() == 0 && ::geteuid() != user.uid) {
  if (!switched_) return;
  before_ = current_user();
  switch_thread(user);
}

ActingAs::~ActingAs() {
  if (switched_) switch_thread(before_);
}

void become(const UnixUser& user) {
  if (::getuid() == 0 && user.uid != 0) switch_thread(user, user.uid, user.gid);
}

OwnedPath::OwnedPath(std::string path) : path_(std::move(path)) {
  if (::geteuid() == 0) {
    resolve();
  } else {
    owner_ = current_user();
  }
}

// Each component is opened relative to the one before it, so a rename cannot redirect the walk.
void OwnedPath::resolve() {
  std::error_code ignored;
  std::vector<std::string> stack;
  push_components(std::filesystem::absolute(path_, ignored), stack);
  for (int links = 0; !stack.empty() && links < kLinksMax;) {
    Descriptor next(
        ::openat(descriptor_.number(), stack.back().c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!next) break;
    struct stat file = {};
    const bool is_link = ::fstat(next.number(), &file) == 0 && S_ISLNK(file.st_mode);
    if (is_link && is_trusted_link(file)) {
      std::array<char, PATH_MAX + 1> target{};
      if (::readlinkat(next.number(), "", target.data(), PATH_MAX) <= 0) break;
      stack.pop_back();
      push_components(target.data(), stack);
      ++links;
      continue;
    }
    owner_ = user_of_file(file);
    is_exposed_ = is_exposed_ || owner_.uid != 0;
    has_user_link_ = is_link;
    if (is_link) break;
    descriptor_ = std::move(next);
    stack.pop_back();
  }
  for (; !stack.empty(); stack.pop_back()) rest_ += "/" + stack.back();
}

std::string OwnedPath::pinned() const {
  return fmt::format("/proc/self/fd/{}{}", descriptor_.number(), rest_);
}

std::string OwnedPath::for_owner() const {
  if (!is_exposed_) return path_;
  if (owner_.uid == 0) return pinned();
  const ActingAs acting(owner_);
  struct stat file = {};
  return ::stat(path_.c_str(), &file) != 0 && errno == EACCES ? pinned() : path_;
}

Result<std::string> OwnedPath::for_root() const {
  if (!is_exposed_) return path_;
  if (has_user_link_)
    return failure(
        "'{}' leads through a symbolic link of user {}, and root does not follow it. If you trust "
        "the link, name its target.",
        path_, owner_.uid);
  if (!rest_.empty()) return failure("'{}' does not exist.", path_);
  return pinned();
}

std::string OwnedPath::with_original_path(std::string message) const {
  const std::string used = pinned();
  for (std::size_t at = message.find(used); at != std::string::npos;
       at = message.find(used, at + path_.size()))
    message.replace(at, used.size(), path_);
  return message;
}

std::string parent_directory(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path();
  return parent.empty() ? "." : parent;
}

}  // namespace tandemq
