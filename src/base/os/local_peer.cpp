#include "base/os/local_peer.hpp"

#include "base/c_ptr.hpp"
#include "base/os/descriptor.hpp"
#include "base/os/socket_address.hpp"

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

std::optional<std::uint32_t> local_peer_uid(int socket) {
  const auto ours = local_endpoint(socket);
  const auto theirs = peer_endpoint(socket);
  if (!ours || !theirs) return std::nullopt;
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = htons(theirs->port);
  id.idiag_dport = htons(ours->port);
  std::memcpy(id.idiag_src, theirs->address.bytes.data(), sizeof id.idiag_src);
  std::memcpy(id.idiag_dst, ours->address.bytes.data(), sizeof id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = ours->address.is_v6 ? AF_INET6 : AF_INET;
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

std::optional<std::uint32_t> uid_in_passwd(std::string_view user) {
  const CPtr<std::FILE, ::fclose> file(std::fopen("/etc/passwd", "re"));
  std::array<char, 4'096> line{};
  passwd entry{};
  passwd* found = nullptr;
  while (file && ::fgetpwent_r(file.get(), &entry, line.data(), line.size(), &found) == 0)
    if (entry.pw_name == user) return entry.pw_uid;
  return std::nullopt;
}

bool is_local_peer_of(int socket, std::string_view user) {
  const auto uid = local_peer_uid(socket);
  return uid && uid == uid_in_passwd(user);
}

}  // namespace tandemq
