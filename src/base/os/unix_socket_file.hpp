// UnixSocketFile: the file of a listening unix socket. It replaces a stale socket file of a dead
// process, but never one on which a process is listening, and it is removed on destruction.
// Owned by a Listener or the AdminSocket, and used on the owner's thread.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <string>

#include <sys/types.h>

namespace tandemq {

class UnixSocketFile {
 public:
  UnixSocketFile(std::string path, std::uint32_t mode);
  ~UnixSocketFile();  // Calls remove().
  UnixSocketFile(const UnixSocketFile&) = delete;
  UnixSocketFile& operator=(const UnixSocketFile&) = delete;

  // Binds and listens, and returns the non-blocking socket.
  // No client can connect before the file has its mode. The error names the path.
  Result<Descriptor> open(int backlog);
  // Removes a socket file on which no process listens. Succeeds if the path does not exist. Fails
  // if a process listens there, or if the file is not a socket.
  [[nodiscard]] Result<void> remove_stale() const;
  // Removes the file that open() created, unless another process has replaced it.
  void remove();

 private:
  const std::string path_;
  const std::uint32_t mode_;
  ino_t inode_ = 0;  // The inode of the file that open() created; 0 if there is none.
};

// Returns a blocking connection to the socket at `path`, or an empty descriptor. Connecting, and
// each later send or receive, fails after `timeout`.
Descriptor connect_unix_socket(const std::string& path, Milliseconds timeout);

// Describes the process at the other end, "unix:uid=1000,pid=42", or returns "unix" on an error.
std::string unix_peer_text(int socket);

}  // namespace tandemq
