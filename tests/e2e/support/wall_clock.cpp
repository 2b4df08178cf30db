// Preloaded into a daemon: its wall clock is as many seconds ahead as the file WALL_CLOCK says.
#include <cstdlib>
#include <ctime>

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const long result = ::syscall(SYS_clock_gettime, clock, time);
  const char* const path = clock == CLOCK_REALTIME ? std::getenv("WALL_CLOCK") : nullptr;
  const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return static_cast<int>(result);
  char text[32] = {};
  if (::read(file, text, sizeof(text) - 1) > 0) time->tv_sec += std::atol(text);
  ::close(file);
  return static_cast<int>(result);
}
