// Converts between the kernel's socket addresses and the values of base/ip_address.hpp, and lists
// the addresses of this machine. Any thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/result.hpp"

#include <optional>
#include <string>
#include <vector>

#include <sys/socket.h>

namespace tandemq {

// An endpoint in the form that bind(), connect() and sendto() take.
class SocketAddress {
 public:
  explicit SocketAddress(const IpEndpoint& endpoint);

  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage_); }
  [[nodiscard]] socklen_t size() const;
  [[nodiscard]] int family() const { return storage_.ss_family; }

 private:
  sockaddr_storage storage_{};
};

// Converts a socket address to an IP address and port, without the zone. Returns nothing if
// `address` is null, or neither IPv4 nor IPv6.
std::optional<IpEndpoint> endpoint_of(const sockaddr* address);
// Returns the socket's own address and port, or nothing on an error and for a unix socket.
std::optional<IpEndpoint> local_endpoint(int socket);
// Returns the address and port of the other end, or nothing on an error and for a unix socket.
std::optional<IpEndpoint> peer_endpoint(int socket);
// Lets the socket bind an address that the machine does not have yet. If this fails, so does
// bind().
void allow_absent_address(int socket);
// Returns whether `host` is an IP address to which this machine has no route, as before its network
// is up.
bool lacks_route_to(const std::string& host);

struct InterfaceAddress {
  std::string label;                 // The interface's name, perhaps with an alias: "eth0:1".
  bool running = false;              // The interface is up and has a carrier.
  std::optional<IpAddress> address;  // None in the entry for the interface itself.
  unsigned prefix_bits = 0;
  std::string mac{};  // Six bytes in the entry for an Ethernet interface itself; otherwise empty.
};

// Returns an entry for each interface and for each of its addresses. Needs AF_NETLINK.
Result<std::vector<InterfaceAddress>> interface_addresses();

// Resolves a host name, and blocks meanwhile. Returns an empty list on failure.
std::vector<IpAddress> resolve_host(const std::string& host);

}  // namespace tandemq
