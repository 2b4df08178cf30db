#include "admin/http/admin_socket.hpp"

#include <filesystem>
#include <system_error>

#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::uint32_t kSocketMode = 0660;
constexpr int kBacklog = 128;

bool lacks_directory(const std::filesystem::path& path) {
  std::error_code error;
  return path.has_parent_path() && !std::filesystem::exists(path.parent_path(), error) && !error;
}

}  // namespace

AdminSocket::AdminSocket(const std::string& path) : path_(path), file_(path, kSocketMode) {}

Result<int> AdminSocket::listen() {
  if (descriptor_ && ::access(path_.c_str(), F_OK) == 0) return descriptor_.number();
  auto opened = file_.open(kBacklog);  // For the first time, or because the file was deleted.
  descriptor_.reset(opened ? opened->release() : -1);
  if (descriptor_) return descriptor_.number();
  return failure(
      "admin.socket: {}.{}", opened.error().text,
      lacks_directory(path_)
          ? " The directory of the socket does not exist. The packaged service creates "
            "/run/tandemq; otherwise create the directory, or set admin.socket to another path."
          : "");
}

}  // namespace tandemq
