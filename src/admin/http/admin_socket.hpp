// AdminSocket: the listening socket of tandemqctl. It stays open while a node restarts for another
// role. A command that comes meanwhile waits for the next AdminServer instead of failing.
// Owned by main, its thread.
#pragma once

#include "base/result.hpp"
#include "os/unix_socket_file.hpp"

#include <string>

namespace tandemq {

class AdminSocket {
 public:
  explicit AdminSocket(const std::string& path);
  ~AdminSocket();  // Removes the file.
  AdminSocket(const AdminSocket&) = delete;
  AdminSocket& operator=(const AdminSocket&) = delete;

  // The descriptor, which does not block. The first call creates the file, and replaces a socket on
  // which no process listens. The error is for the operator.
  Result<int> listen();

 private:
  const std::string path_;
  UnixSocketFile file_;
  int descriptor_ = -1;
};

}  // namespace tandemq
