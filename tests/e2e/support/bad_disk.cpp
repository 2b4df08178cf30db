// Preloaded into a daemon: while the file that BAD_DISK names exists, pread() fails with EIO for
// each file whose path contains the text in it. The log and RocksDB's tables are read with pread().
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

bool is_bad(int file) {
  const char* const flag_path = std::getenv("BAD_DISK");
  const int flag = flag_path == nullptr ? -1 : ::open(flag_path, O_RDONLY | O_CLOEXEC);
  if (flag < 0) return false;
  char text[256] = {};
  const bool has_text = ::read(flag, text, sizeof(text) - 1) > 0;
  ::close(flag);
  char link[64] = {};
  char path[4096] = {};
  std::snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
  return has_text && ::readlink(link, path, sizeof(path) - 1) > 0 &&
         std::strstr(path, text) != nullptr;
}

}  // namespace

extern "C" ssize_t pread(int file, void* buffer, size_t size, off_t offset) {
  if (!is_bad(file)) return ::syscall(SYS_pread64, file, buffer, size, offset);
  errno = EIO;
  return -1;
}

extern "C" ssize_t pread64(int file, void* buffer, size_t size, off64_t offset) {
  return pread(file, buffer, size, offset);
}
