// AdminSocket: the listening socket of tandemqctl. It stays open while a node restarts for another
// role. A command that comes meanwhile waits for the next AdminServer instead of failing.
// Owned by main, its thread.
#pragma once

#include "base/result.hpp"
#include "os/descriptor.hpp"
#include "os/unix_socket_file.hpp"

#include <string>

namespace tandemq {

class AdminSocket {
 public:
  explicit AdminSocket(const std::string& path);

  // The descriptor, which does not block. The first call creates the file, and replaces a socket on
  // which no process listens. The error is for the operator.
  Result<int> listen();

 private:
  const std::string path_;
  Descriptor descriptor_;
  UnixSocketFile file_;  // Declared last, so the file is removed before the socket is closed.
};

}  // namespace tandemq
