// local_peer: finds out which Unix user owns the other end of a TCP connection, if that end is on
// this machine. For a client behind a proxy, this is the user of the proxy. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq {

// Returns the user id that the kernel reports (sock_diag). Returns nothing if the other end is on
// another machine or in another network namespace, or if the socket is not connected by TCP.
std::optional<std::uint32_t> local_peer_uid(int socket);

// Returns whether the other end belongs to this user of /etc/passwd. Asks no directory service,
// which could block the thread.
bool is_local_peer_of(int socket, std::string_view user);

}  // namespace tandemq
