#include "base/os/descriptor.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

tl::unexpected<Error> failed_read(int error) {
  return failure(std::strerror(error), error == EIO ? Error::Cause::damage : Error::Cause::other);
}

}  // namespace

Descriptor Descriptor::open(const std::string& path, int flags, mode_t mode) {
  return Descriptor(::open(path.c_str(), flags | O_CLOEXEC, mode));
}

void Descriptor::reset(int number) {
  const int error = errno;
  if (number_ >= 0) ::close(number_);
  number_ = number;
  errno = error;
}

bool Descriptor::write_all(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t count = ::write(number_, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count == 0) errno = EIO;
    if (count <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return true;
}

// The size is only a hint: files in /proc report 0.
Result<std::string> Descriptor::read_all(std::size_t size_max) const {
  struct stat status = {};
  if (::fstat(number_, &status) != 0) return failed_read(errno);
  if (S_ISDIR(status.st_mode)) return failure("it is a directory");
  if (!S_ISREG(status.st_mode)) size_max = std::min(size_max, kSmallFileMax);
  std::string bytes;
  bytes.reserve(std::min(static_cast<std::size_t>(status.st_size), size_max));
  std::array<char, 32U << 10U> part;
  while (bytes.size() <= size_max) {
    const ssize_t count = ::read(number_, part.data(), part.size());
    if (count == 0) return bytes;
    if (count < 0 && errno != EINTR) return failed_read(errno);
    if (count > 0) bytes.append(part.data(), static_cast<std::size_t>(count));
  }
  return failure("it is larger than {} MB", size_max >> 20U);
}

}  // namespace tandemq
