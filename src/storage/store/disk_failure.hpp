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

// The exit status after a file of the store has vanished. It is EX_IOERR of sysexits.h.
inline constexpr int kLostFileStatus = 74;

// Writes to a file that has lost its name still succeed, but the next start would not find them.
[[noreturn]] inline void exit_on_lost_file(const std::string& path) {
  std::fprintf(stderr,
               "error: %s was deleted, moved or replaced. tandemqd exits, because it could not "
               "store what it acknowledges. A node of a pair gets its data back from the other "
               "node; otherwise put the files back, or restore a backup.\n",
               path.c_str());
  std::_Exit(kLostFileStatus);
}

}  // namespace tandemq
