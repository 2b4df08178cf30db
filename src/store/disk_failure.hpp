// Ends the process after a failed write or sync. Later data could not be stored, so nothing more
// may be acknowledged. If there is a standby, it takes over. Any thread.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <string>

namespace tandemq {

[[noreturn]] inline void exit_on_disk_failure(const std::string& why) {
  std::fprintf(stderr,
               "error: the disk cannot be written: %s. tandemqd exits, because it could not store "
               "what it acknowledges. Check the disk (df, dmesg), then start it again.\n",
               why.c_str());
  std::_Exit(EXIT_FAILURE);
}

}  // namespace tandemq
