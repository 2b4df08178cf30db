#include "daemon/node/login_cache.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/platform.hpp"
#include "base/result.hpp"

#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace tandemq {
namespace {

std::string automatic_cache_directory() {
  const char* const named = std::getenv("TANDEMQ_LOGIN_CACHE_DIR");
  return named != nullptr && *named != '\0' ? named : "/dev/shm";
}

std::string resolved_path(const std::string& path) {
  std::error_code error;
  const std::filesystem::path resolved = std::filesystem::canonical(path, error);
  return error ? path : resolved.string();
}

class LoginCacheFile {
 public:
  LoginCacheFile(const std::string& directory, const std::string& data_dir)
      : directory_(resolved_path(directory)),
        data_dir_(resolved_path(data_dir)),
        path_(fmt::format("{}/tandemq-logins-{}-{:016x}", directory_, ::geteuid(),
                          checksum(data_dir_, 0))) {}

  // Returns the saved bytes, or nothing if there is no trustworthy file.
  std::string load() {
    if (!check_directory()) return {};
    auto file = Descriptor::open(path_, kFlags);
    struct stat status {};
    const bool is_private = ::fstat(file.number(), &status) == 0 && S_ISREG(status.st_mode) &&
                            status.st_uid == ::geteuid() && (status.st_mode & 077U) == 0 &&
                            status.st_nlink == 1;
    if (!is_private) return {};
    auto bytes = file.read_all(LoginMemory::kSavedBytesMax);
    if (bytes) file_ = std::move(file);
    return bytes.value_or("");
  }

  Result<void> write(std::string_view bytes, bool replaces) {
    if (!file_) {
      if (auto usable = check_directory(); !usable) return usable;
      remove();
      file_ = Descriptor::open(path_, kFlags | O_CREAT | O_EXCL);
    }
    if (!file_ || (replaces && ::ftruncate(file_.number(), 0) != 0) || !file_.write_all(bytes))
      return file_failure(path_, "written");
    return {};
  }

  void remove() const { ::unlink(path_.c_str()); }

 private:
  static constexpr int kFlags = O_RDWR | O_APPEND | O_NOFOLLOW | O_NONBLOCK;

  [[nodiscard]] Result<void> check_directory() const {
    struct statfs system {};
    if (::statfs(directory_.c_str(), &system) != 0) return file_failure(path_, "written");
    if (system.f_type != TMPFS_MAGIC) return failure(directory_ + " is not on a tmpfs");
    if ((directory_ + "/").starts_with(data_dir_ + "/"))
      return failure(directory_ + " is inside data.dir");
    return {};
  }

  const std::string directory_;
  const std::string data_dir_;
  const std::string path_;
  Descriptor file_;
};

}  // namespace

void persist_logins(LoginMemory& logins, const Config& config, std::shared_ptr<Logger> log) {
  const std::string& setting = config.memory.login_cache_dir;
  auto file = std::make_shared<LoginCacheFile>(
      setting.empty() || setting == "auto" ? automatic_cache_directory() : setting,
      config.data_dir);
  if (setting.empty()) return file->remove();
  const std::string saved = file->load();
  logins.restore(saved, [file, log, setting](std::string_view bytes, bool replaces) mutable {
    if (!file) return;
    const auto written = file->write(bytes, replaces);
    if (written) return;
    // A container may lack /dev/shm, and a new container starts with an empty one anyway.
    log->log(
        setting == "auto" && in_container() ? LogLevel::info : LogLevel::warn,
        "memory.login_cache_dir = {}: {}. After a restart each password is hashed again. Name a "
        "directory on a tmpfs, or set an empty value",
        setting, written.error().text);
    file.reset();
  });
  if (logins.valid_count() > 0) log->info("restored {} verified logins", logins.valid_count());
}

}  // namespace tandemq
