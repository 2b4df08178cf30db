#include "base/os/socket_address.hpp"

#include "base/c_ptr.hpp"
#include "base/os/descriptor.hpp"

#include <bit>
#include <cerrno>
#include <cstring>

#include <ifaddrs.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netpacket/packet.h>

namespace tandemq {
namespace {

constexpr unsigned kLowerUp = 0x10000;  // IFF_LOWER_UP, which glibc does not define.

std::optional<IpEndpoint> query_endpoint(int (*query)(int, sockaddr*, socklen_t*), int socket) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  return query(socket, address, &size) == 0 ? endpoint_of(address) : std::nullopt;
}

}  // namespace

SocketAddress::SocketAddress(const IpEndpoint& endpoint) {
  if (endpoint.address.is_v6) {
    sockaddr_in6 v6{AF_INET6, htons(endpoint.port), 0, {}, 0};
    std::memcpy(&v6.sin6_addr, endpoint.address.bytes.data(), sizeof v6.sin6_addr);
    std::memcpy(&storage_, &v6, sizeof v6);
  } else {
    sockaddr_in v4{AF_INET, htons(endpoint.port), {}, {}};
    std::memcpy(&v4.sin_addr, endpoint.address.bytes.data(), sizeof v4.sin_addr);
    std::memcpy(&storage_, &v4, sizeof v4);
  }
}

socklen_t SocketAddress::size() const {
  return family() == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
}

std::optional<IpEndpoint> endpoint_of(const sockaddr* address) {
  if (address == nullptr) return std::nullopt;
  if (address->sa_family == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(address);
    return IpEndpoint{*ip_address_from(&v4->sin_addr, sizeof v4->sin_addr), ntohs(v4->sin_port)};
  }
  if (address->sa_family != AF_INET6) return std::nullopt;
  const auto* v6 = reinterpret_cast<const sockaddr_in6*>(address);
  return IpEndpoint{*ip_address_from(&v6->sin6_addr, sizeof v6->sin6_addr), ntohs(v6->sin6_port)};
}

std::optional<IpEndpoint> local_endpoint(int socket) {
  return query_endpoint(::getsockname, socket);
}

std::optional<IpEndpoint> peer_endpoint(int socket) {
  return query_endpoint(::getpeername, socket);
}

void allow_absent_address(int socket) {
  const int yes = 1;
  ::setsockopt(socket, IPPROTO_IP, IP_FREEBIND, &yes, sizeof yes);  // It applies to IPv6 too.
}

// Connecting a UDP socket sends nothing. IPv6 has routes before its addresses are usable, and then
// chooses a link-local or loopback source.
bool lacks_route_to(const std::string& host) {
  const auto address = parse_ip_address(host);
  if (!address) return false;
  const SocketAddress to({*address, 1});
  const Descriptor probe(::socket(to.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (::connect(probe.number(), to.get(), to.size()) != 0) return true;
  const IpAddress source = local_endpoint(probe.number()).value_or(IpEndpoint()).address;
  return source.is_v6 && (is_loopback(source) || parse_ip_network("fe80::/10")->contains(source));
}

Result<std::vector<InterfaceAddress>> interface_addresses() {
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0)
    return failure("the addresses of this machine cannot be listed: {}", std::strerror(errno));
  std::vector<InterfaceAddress> all;
  for (const ifaddrs* one = list; one != nullptr; one = one->ifa_next) {
    InterfaceAddress& entry = all.emplace_back();
    entry.label = one->ifa_name;
    // Linux clears IFF_RUNNING up to a second after it clears IFF_LOWER_UP.
    entry.running = (one->ifa_flags & IFF_RUNNING) != 0 && (one->ifa_flags & kLowerUp) != 0;
    if (const auto own = endpoint_of(one->ifa_addr)) entry.address = own->address;
    if (one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_PACKET) {
      const auto* link = reinterpret_cast<const sockaddr_ll*>(one->ifa_addr);
      if (link->sll_halen == ETH_ALEN) entry.mac.assign(link->sll_addr, link->sll_addr + ETH_ALEN);
    }
    if (const auto mask = endpoint_of(one->ifa_netmask))
      for (const std::uint8_t byte : mask->address.bytes)
        entry.prefix_bits += static_cast<unsigned>(std::popcount(byte));
  }
  ::freeifaddrs(list);
  return all;
}

std::vector<IpAddress> resolve_host(const std::string& host) {
  std::vector<IpAddress> all;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &list) != 0) return all;
  const CPtr<addrinfo, ::freeaddrinfo> owner(list);
  for (const addrinfo* one = list; one != nullptr; one = one->ai_next)
    if (const auto found = endpoint_of(one->ai_addr)) all.push_back(found->address);
  return all;
}

}  // namespace tandemq
