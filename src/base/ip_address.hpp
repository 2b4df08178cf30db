// IPv4 and IPv6 addresses, networks and endpoints as plain values, and their text. Nothing here
// resolves a name or touches a socket: base/os/socket_address.hpp converts to and from the kernel's
// structures. Pure.
#pragma once

#include "base/result.hpp"

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

struct IpAddress {
  bool is_v6 = false;
  std::array<std::uint8_t, 16> bytes{};  // In network order. IPv4 uses four; the others are 0.

  [[nodiscard]] unsigned size() const { return is_v6 ? 16 : 4; }  // In bytes.
  [[nodiscard]] unsigned bits() const { return size() * 8; }
  // Returns the address with all bits after the first `prefix_bits` cleared.
  [[nodiscard]] IpAddress masked(unsigned prefix_bits) const;
  // Returns 192.0.2.7 for ::ffff:192.0.2.7, and any other address unchanged.
  [[nodiscard]] IpAddress unmapped() const;
  auto operator<=>(const IpAddress&) const = default;
};

// The addresses that share a prefix, such as 10.0.0.0/8.
struct IpNetwork {
  IpAddress address;  // All bits after the prefix are 0.
  std::uint8_t prefix_bits = 32;

  [[nodiscard]] bool contains(const IpAddress& one) const;
  bool operator==(const IpNetwork&) const = default;
};

struct IpEndpoint {
  IpAddress address;
  std::uint16_t port = 0;
  bool operator==(const IpEndpoint&) const = default;
};

// The two ends of a TCP connection. Both have the same address family.
struct FourTuple {
  IpEndpoint ours;
  IpEndpoint theirs;
  bool operator==(const FourTuple&) const = default;
};

// Reads 4 or 16 bytes in network order. Returns nothing for any other size.
std::optional<IpAddress> ip_address_from(const void* bytes, std::size_t size);
// Parses "192.0.2.10" or "2001:db8::1". Returns nothing for other text, such as an address with a
// port, brackets or a zone.
std::optional<IpAddress> parse_ip_address(std::string_view text);
// Parses ADDRESS or ADDRESS/BITS. The error quotes the text.
Result<IpNetwork> parse_ip_network(std::string_view text);

std::string format_ip_address(const IpAddress& address);
// Returns "HOST:PORT", or "[HOST]:PORT" if `host` is an IPv6 address. `host` may be a name.
std::string format_host_port(std::string_view host, std::uint16_t port);
std::string format_endpoint(const IpEndpoint& endpoint);
// Returns the host of "192.0.2.7:50123" or "[fe80::1%eth0]:50123", without brackets and zone.
std::string_view host_of(std::string_view endpoint);

// Returns whether `address` is ::1 or in 127.0.0.0/8, also when that is mapped to IPv6.
bool is_loopback(const IpAddress& address);
// Returns the address by which limits count the client at `endpoint` (see host_of()): its IPv4
// address, or the first 64 bits of its IPv6 address, because one machine may use all the others.
// Returns nothing if the host is not an IP address, as for a unix socket.
std::optional<IpAddress> client_network(std::string_view endpoint);

}  // namespace tandemq
