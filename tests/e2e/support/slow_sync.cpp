// Preloaded into a program: each of its first SLOW_SYNCS calls of fdatasync() takes 100 ms.
#include <cstdlib>

#include <sys/syscall.h>
#include <unistd.h>

extern "C" int fdatasync(int file) {
  static int left = std::atoi(std::getenv("SLOW_SYNCS"));
  if (left-- > 0) ::usleep(100'000);
  return static_cast<int>(::syscall(SYS_fdatasync, file));
}
