#include "base/os/unix_socket_file.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

namespace tandemq {
namespace {

sockaddr_un address_of(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  return address;
}

Descriptor make_socket() {
  return Descriptor(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

// Returns 0 if a process listens on the path, and otherwise the errno.
int try_to_connect(const std::string& path) {
  const sockaddr_un address = address_of(path);
  const Descriptor probe = make_socket();
  if (!probe) return errno;
  const int done =
      ::connect(probe.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
  return done == 0 || errno == EAGAIN ? 0 : errno;  // EAGAIN: the listener's backlog is full.
}

}  // namespace

UnixSocketFile::UnixSocketFile(std::string path, std::uint32_t mode)
    : path_(std::move(path)), mode_(mode) {}

UnixSocketFile::~UnixSocketFile() {
  remove();
}

Result<void> UnixSocketFile::remove_stale() const {
  struct stat status = {};
  if (::lstat(path_.c_str(), &status) != 0) return {};  // bind() will report any other problem.
  if (!S_ISSOCK(status.st_mode)) return failure("'{}' exists and is not a socket", path_);
  const int error = try_to_connect(path_);
  if (error == 0) return failure("another process listens on '{}' ('ss -lxp' shows it)", path_);
  if (error != ECONNREFUSED)
    return failure("'{}' exists, and it is unknown whether a process listens on it: {}", path_,
                   std::strerror(error));
  if (::unlink(path_.c_str()) == 0) return {};
  return failure("'{}', on which no process listens, cannot be removed: {}", path_,
                 std::strerror(errno));
}

Result<Descriptor> UnixSocketFile::open(int backlog) {
  TRY(cleared, remove_stale());
  const sockaddr_un address = address_of(path_);
  struct stat status = {};
  Descriptor socket = make_socket();
  const bool bound = socket && ::bind(socket.number(), reinterpret_cast<const sockaddr*>(&address),
                                      sizeof address) == 0;
  if (bound && ::stat(path_.c_str(), &status) == 0) inode_ = status.st_ino;
  if (bound && ::chmod(path_.c_str(), mode_) == 0 && ::listen(socket.number(), backlog) == 0)
    return socket;
  const int error = errno;
  remove();
  return failure("cannot listen on '{}': {}", path_, std::strerror(error));
}

void UnixSocketFile::remove() {
  struct stat status = {};
  const ino_t ours = std::exchange(inode_, 0);
  if (ours != 0 && ::lstat(path_.c_str(), &status) == 0 && status.st_ino == ours)
    ::unlink(path_.c_str());
}

Descriptor connect_unix_socket(const std::string& path, Milliseconds timeout) {
  const sockaddr_un address = address_of(path);
  Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket || path.empty() || path.size() >= sizeof address.sun_path) return {};
  const auto ms = std::max(timeout, Milliseconds(1)).count();  // The kernel takes 0 for no limit.
  const timeval limit{ms / 1'000, ms % 1'000 * 1'000};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    ::setsockopt(socket.number(), SOL_SOCKET, option, &limit, sizeof limit);
  if (::connect(socket.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return {};
  return socket;
}

std::string unix_peer_text(int socket) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return "unix";
  return fmt::format("unix:uid={},pid={}", peer.uid, peer.pid);
}

}  // namespace tandemq
