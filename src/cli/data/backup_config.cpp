#include "cli/data/backup_config.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/os/path_owner.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <set>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr int kConfigDepthMax = 8;  // A link may lead to a parent directory.

TarEntry entry_of(const std::string& name, const struct stat& file) {
  TarEntry entry{name};
  entry.is_directory = S_ISDIR(file.st_mode);
  entry.mode = file.st_mode & 0777U;
  entry.modified_s = static_cast<std::uint64_t>(std::max<time_t>(file.st_mtime, 0));
  if (const passwd* const user = ::getpwuid(file.st_uid)) entry.user = user->pw_name;
  if (const group* const members = ::getgrgid(file.st_gid)) entry.group = members->gr_name;
  return entry;
}

Result<void> save_path(const std::string& name, int depth, SavedFiles& files) {
  const std::string path = "/" + name;
  if (depth > kConfigDepthMax) return failure("'{}' is nested too deeply.", path);
  const OwnedPath owned(path);
  const TRY(pinned, owned.for_root());
  struct stat file = {};
  if (::stat(pinned->c_str(), &file) != 0)
    return failure("{} cannot be read: {}", path, std::strerror(errno));
  if (S_ISREG(file.st_mode)) {
    auto content = read_file(*pinned);
    if (!content) return failure(owned.with_original_path(content.error().text));
    files[name] = {entry_of(name, file), std::move(*content)};
    files[name].entry.size = files[name].content.size();
    // A link becomes a file, and loses the protection of its target's directory.
    if (TarEntry& entry = files[name].entry;
        (entry.mode & S_IROTH) != 0 &&
        files[name].content.find("PRIVATE KEY") != std::string::npos) {
      entry.mode = 0640;
      entry.group = kBrokerUser;
    }
  }
  if (!S_ISDIR(file.st_mode)) return {};
  files[name] = {entry_of(name, file), {}};
  const auto entries = list_directory(*pinned);
  if (!entries) return failure(owned.with_original_path(entries.error().text));
  for (const std::string& entry : *entries)
    if (auto saved = save_path(fmt::format("{}/{}", name, entry), depth + 1, files); !saved)
      return saved;
  return {};
}

Result<void> set_rights(const std::string& path, const TarEntry& entry) {
  const passwd* const user = ::getpwnam(entry.user.c_str());
  const group* const members = ::getgrnam(entry.group.c_str());
  if (user == nullptr || members == nullptr)
    print_note(fmt::format("This machine lacks the owner of /{}, {}:{}. Root takes its place.",
                           entry.name, entry.user, entry.group));
  uid_t uid = user == nullptr ? 0 : user->pw_uid;
  gid_t gid = members == nullptr ? 0 : members->gr_gid;
  mode_t mode = entry.mode & 0755U;
  if (uid != 0 && (entry.is_directory || entry.name.ends_with(".conf"))) {
    uid = 0;
    gid = user->pw_gid;
    mode |= (mode & 0500U) >> 3U;  // The former owner may still read.
  }
  if (::chown(path.c_str(), uid, gid) == 0 && ::chmod(path.c_str(), mode) == 0) return {};
  return failure("The owner and mode of {} cannot be set: {}", path, std::strerror(errno));
}

Result<void> build_directory(const std::string& top, const SavedFiles& files) {
  const auto path_in_top = [&](const std::string& name) {
    return top + name.substr(kSavedConfig.size());
  };
  for (const auto& [name, file] : files) {
    const std::string path = path_in_top(name);
    if (file.entry.is_directory && ::mkdir(path.c_str(), 0700) != 0)
      return failure("{} cannot be made: {}", path, std::strerror(errno));
    Result<void> done = file.entry.is_directory ? Result<void>() : write_file(path, file.content);
    if (done) done = set_rights(path, file.entry);
    if (!done) return done;
  }
  for (const auto& [name, file] : files)
    if (file.entry.is_directory)
      if (auto synced = sync_directory(path_in_top(name)); !synced) return synced;
  return {};
}

Result<void> exchange_config(const std::string& other) {
  if (::renameat2(AT_FDCWD, other.c_str(), AT_FDCWD, kConfigDirectory, RENAME_EXCHANGE) == 0)
    return {};
  return failure("{} cannot be exchanged with {}: {}.", kConfigDirectory, other,
                 std::strerror(errno));
}

}  // namespace

Result<SavedFiles> read_config_directory() {
  SavedFiles files;
  if (::access(kConfigDirectory, F_OK) != 0 && errno == ENOENT) return files;
  TRY(saved, save_path(std::string(kSavedConfig), 0, files));
  return files;
}

bool is_configured(const SavedFiles& files) {
  for (const auto& [name, file] : files) {
    std::istringstream lines(file.content);
    for (std::string line; std::getline(lines >> std::ws, line);)
      if (!line.starts_with('#') && line != "include conf.d/*.conf") return true;
  }
  return false;
}

std::vector<std::string> differing_files(const SavedFiles& one, const SavedFiles& other) {
  std::set<std::string> paths;
  const auto add = [&](const SavedFiles& from, const SavedFiles& to) {
    for (const auto& [name, file] : from)
      if (!file.entry.is_directory && (!to.contains(name) || to.at(name).content != file.content))
        paths.insert("/" + name);
  };
  add(one, other);
  add(other, one);
  return {paths.begin(), paths.end()};
}

Result<std::string> replace_config_directory(const SavedFiles& files, Instant now) {
  const std::string beside = fmt::format("{}.before-restore-{}", kConfigDirectory, now.ms);
  Result<void> done = build_directory(beside, files);
  if (done) done = exchange_config(beside);
  if (!done) {
    std::error_code ignored;  // The first error is the one to report.
    fs::remove_all(beside, ignored);
    return tl::unexpected(done.error());
  }
  done = sync_directory(parent_directory(kConfigDirectory));
  if (done) return beside;
  const auto undone = restore_config_directory(beside);
  return failure(done.error().text + (undone ? "" : ". " + undone.error().text));
}

Result<void> restore_config_directory(const std::string& old_directory) {
  if (auto exchanged = exchange_config(old_directory); !exchanged) return exchanged;
  std::error_code error;
  fs::remove_all(old_directory, error);
  if (error) return failure("{} cannot be removed: {}", old_directory, error.message());
  return sync_directory(parent_directory(kConfigDirectory));
}

}  // namespace tandemq
