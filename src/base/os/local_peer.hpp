// local_peer: finds out which Unix user owns the other end of a TCP connection, if that end is on
// this machine. For a client behind a proxy, this is the user of the proxy. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq {

// Returns the id of the user who owns the other end of a TCP connection (sock_diag). Returns
// nothing if that end is on another machine or in another network namespace, or if the socket is
// not connected by TCP.
std::optional<std::uint32_t> local_peer_uid(int socket);

// Returns the id of a user, or nothing if there is none. Looks the name up only in /etc/passwd,
// because a directory service could block the thread.
std::optional<std::uint32_t> uid_in_passwd(std::string_view user);

// Returns whether the other end of a TCP connection is on this machine and belongs to `user` of
// /etc/passwd.
bool is_local_peer_of(int socket, std::string_view user);

}  // namespace tandemq
