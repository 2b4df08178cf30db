#include "server/net/relay/relayed_client.hpp"

#include <cerrno>

#include <sys/socket.h>

namespace tandemq {

bool send_whole(int socket, ByteView bytes) {
  return ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
         static_cast<ssize_t>(bytes.size());
}

Filled fill_from(int socket, std::string& bytes, std::size_t size) {
  const std::size_t before = bytes.size();
  bytes.resize(size);
  const ssize_t count = ::recv(socket, bytes.data() + before, size - before, 0);
  const bool has_ended = count == 0 || (count < 0 && !must_retry_later());
  bytes.resize(before + (count > 0 ? static_cast<std::size_t>(count) : 0));
  if (has_ended) return Filled::ended;
  return bytes.size() == size ? Filled::whole : Filled::partly;
}

bool must_retry_later() {
  return errno == EAGAIN || errno == EINTR;
}

}  // namespace tandemq
