#include "server/net/client_socket.hpp"

#include "base/os/socket_address.hpp"
#include "server/net/tls/tls_stream.hpp"
#include "server/net/websocket/websocket_stream.hpp"

#include <array>
#include <cerrno>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::size_t kViewsMax = 64;  // Buffers per sendmsg(); the rest go with the next call.

ssize_t send_views(int socket, std::span<iovec> views, int flags) {
  if (views.size() == 1) return send_bytes(socket, views[0].iov_base, views[0].iov_len, flags);
  msghdr message{};
  message.msg_iov = views.data();
  message.msg_iovlen = views.size();
  return ::sendmsg(socket, &message, flags);
}

}  // namespace

ssize_t receive_bytes(int socket, std::span<char> buffer) {
  return ::syscall(SYS_recvfrom, socket, buffer.data(), buffer.size(), 0, nullptr, nullptr);
}

ssize_t send_bytes(int socket, const void* bytes, std::size_t size, int flags) {
  return ::syscall(SYS_sendto, socket, bytes, size, flags, nullptr, 0);
}

ClientSocket::ClientSocket(ConnectionId connection, int socket, std::unique_ptr<TlsStream> stream)
    : id(connection),
      descriptor(socket),
      phase(stream ? Phase::handshaking : Phase::serving),
      tls(std::move(stream)) {
  const int on = 1;
  // This fails only for sockets that are not TCP, which have no delay to turn off.
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
}

ClientSocket::~ClientSocket() {
  // Send close_notify now. The stream must not write during its own destruction.
  if (tls) tls->shut_output();
}

ClientSocket::ReadResult ClientSocket::read(std::span<char> buffer) {
  if (tls) return tls->read(buffer);
  const ssize_t size = receive_bytes(descriptor.number(), buffer);
  if (size > 0) return {static_cast<std::size_t>(size), false, 0};
  if (size == 0) return {0, true, 0};
  const int error = errno;
  const bool later = error == EAGAIN || error == EWOULDBLOCK || error == EINTR;
  return {0, !later, later ? 0 : error};
}

ClientSocket::SendResult ClientSocket::send(PendingPool& pool, std::uint64_t& bytes_sent) {
  WebSocketOutput* const frames = websocket ? &websocket->output : nullptr;
  if (tls) return tls->send(outbox, frames, pool, bytes_sent);
  // Without MSG_EOR, the kernel joins the writes that wait for the network or the client's window.
  const int flags = MSG_NOSIGNAL | (separates ? MSG_EOR : 0);
  for (std::size_t writes = 0; !(frames == nullptr ? outbox.empty() : frames->empty(outbox));
       ++writes) {
    if (separates && writes == kSeparateWritesMax) return SendResult::blocked;
    std::array<iovec, kViewsMax> views;
    const std::size_t count = frames != nullptr ? frames->gather(outbox, pool, views)
                              : separates       ? outbox.gather_packet(views)
                                                : outbox.gather(views);
    std::size_t wanted = 0;
    for (std::size_t i = 0; i < count; ++i) wanted += views[i].iov_len;
    const ssize_t size = send_views(descriptor.number(), std::span(views).first(count), flags);
    if (size < 0) {
      if (errno == EINTR) continue;
      const bool later = errno == EAGAIN || errno == EWOULDBLOCK;
      return later ? SendResult::blocked : SendResult::failed;
    }
    if (frames == nullptr) {
      outbox.sent(static_cast<std::size_t>(size), pool);
    } else {
      frames->sent(static_cast<std::size_t>(size), outbox, pool);
    }
    bytes_sent += static_cast<std::uint64_t>(size);
    if (static_cast<std::size_t>(size) < wanted) return SendResult::blocked;
  }
  return SendResult::all_sent;
}

void ClientSocket::separate_packets() {
  separates = true;
  if (tls) tls->separate_packets();
}

std::optional<FourTuple> ends_of(int socket) {
  const auto ours = local_endpoint(socket);
  const auto theirs = peer_endpoint(socket);
  if (!ours || !theirs) return std::nullopt;
  return FourTuple{*ours, *theirs};
}

bool ClientSocket::shut_output() {
  if (tls && !tls->shut_output()) return false;
  ::shutdown(descriptor.number(), SHUT_WR);  // If the peer has gone, a later read finds out.
  return true;
}

}  // namespace tandemq
