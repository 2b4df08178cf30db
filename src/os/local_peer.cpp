#include "os/local_peer.hpp"

#include "base/c_ptr.hpp"
#include "os/descriptor.hpp"

#include <array>
#include <cstdio>
#include <cstring>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

// Copies the port and the address in network byte order. Returns false if it is no IP address.
bool copy_endpoint(const sockaddr_storage& from, std::uint16_t& port, void* address) {
  if (from.ss_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &from, sizeof v4);
    port = v4.sin_port;
    std::memcpy(address, &v4.sin_addr, sizeof v4.sin_addr);
    return true;
  }
  sockaddr_in6 v6{};
  std::memcpy(&v6, &from, sizeof v6);
  port = v6.sin6_port;
  std::memcpy(address, &v6.sin6_addr, sizeof v6.sin6_addr);
  return from.ss_family == AF_INET6;
}

}  // namespace

std::optional<std::uint32_t> local_peer_uid(int socket) {
  sockaddr_storage ours{};
  sockaddr_storage theirs{};
  socklen_t our_size = sizeof ours;
  socklen_t their_size = sizeof theirs;
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  inet_diag_sockid& id = request.body.id;
  if (::getsockname(socket, reinterpret_cast<sockaddr*>(&ours), &our_size) != 0 ||
      ::getpeername(socket, reinterpret_cast<sockaddr*>(&theirs), &their_size) != 0 ||
      !copy_endpoint(theirs, id.idiag_sport, id.idiag_src) ||
      !copy_endpoint(ours, id.idiag_dport, id.idiag_dst))
    return std::nullopt;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = static_cast<std::uint8_t>(ours.ss_family);
  request.body.sdiag_protocol = IPPROTO_TCP;

  const Descriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (!kernel) return std::nullopt;
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } response{};
  // The kernel has queued its response when send() returns.
  const bool complete =
      ::send(kernel.number(), &request, sizeof request, 0) > 0 &&
      ::recv(kernel.number(), &response, sizeof response, MSG_DONTWAIT) == ssize_t{sizeof response};
  // Without such a connection, the kernel may describe a listener on that port.
  if (!complete || response.header.nlmsg_type != SOCK_DIAG_BY_FAMILY ||
      response.body.idiag_state != TCP_ESTABLISHED)
    return std::nullopt;
  return response.body.idiag_uid;
}

bool is_local_peer_of(int socket, std::string_view user) {
  const auto uid = local_peer_uid(socket);
  if (!uid) return false;
  const CPtr<std::FILE, ::fclose> file(std::fopen("/etc/passwd", "re"));
  std::array<char, 4'096> line{};
  passwd entry{};
  passwd* found = nullptr;
  while (file && ::fgetpwent_r(file.get(), &entry, line.data(), line.size(), &found) == 0)
    if (entry.pw_name == user) return entry.pw_uid == *uid;
  return false;
}

}  // namespace tandemq
