#include "node/login_cache.hpp"

#include "base/checksum.hpp"
#include "base/result.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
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
  ~LoginCacheFile() {
    if (file_ >= 0) ::close(file_);
  }
  LoginCacheFile(const LoginCacheFile&) = delete;
  LoginCacheFile& operator=(const LoginCacheFile&) = delete;

  // Returns the saved bytes, or nothing if there is no trustworthy file.
  std::string load() {
    if (!check_directory()) return {};
    const int file = ::open(path_.c_str(), kFlags);
    if (file < 0) return {};
    struct stat status {};
    const bool is_private = ::fstat(file, &status) == 0 && S_ISREG(status.st_mode) &&
                            status.st_uid == ::geteuid() && (status.st_mode & 077U) == 0 &&
                            status.st_nlink == 1;
    const auto size = static_cast<std::size_t>(status.st_size);
    if (is_private && size <= LoginMemory::kSavedBytesMax) {
      std::string bytes(size, '\0');
      if (::read(file, bytes.data(), size) == status.st_size) {
        file_ = file;
        return bytes;
      }
    }
    ::close(file);
    return {};
  }

  Result<void> write(std::string_view bytes, bool replaces) {
    if (file_ < 0) {
      if (auto usable = check_directory(); !usable) return usable;
      remove();
      file_ = ::open(path_.c_str(), kFlags | O_CREAT | O_EXCL, 0600);
    }
    if (file_ < 0 || (replaces && ::ftruncate(file_, 0) != 0)) return failed(errno);
    const ssize_t count = ::write(file_, bytes.data(), bytes.size());
    if (count != std::ssize(bytes)) return failed(count < 0 ? errno : ENOSPC);
    return {};
  }

  void remove() const { ::unlink(path_.c_str()); }

 private:
  static constexpr int kFlags = O_RDWR | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;

  [[nodiscard]] Result<void> check_directory() const {
    struct statfs system {};
    if (::statfs(directory_.c_str(), &system) != 0) return failed(errno);
    if (system.f_type != TMPFS_MAGIC) return failure(directory_ + " is not on a tmpfs");
    if ((directory_ + "/").starts_with(data_dir_ + "/"))
      return failure(directory_ + " is inside data.dir");
    return {};
  }

  [[nodiscard]] tl::unexpected<Error> failed(int error) const {
    return failure(path_ + " cannot be written: " + std::strerror(error));
  }

  const std::string directory_;
  const std::string data_dir_;
  const std::string path_;
  int file_ = -1;
};

}  // namespace

void keep_logins(LoginMemory& logins, const Config& config, std::shared_ptr<spdlog::logger> log) {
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
    log->warn(
        "memory.login_cache_dir = {}: {}. After a restart each password is hashed again. Name a "
        "directory on a tmpfs, or set an empty value",
        setting, written.error().text);
    file.reset();
  });
  if (logins.right_count() > 0) log->info("restored {} verified logins", logins.right_count());
}

}  // namespace tandemq
