#include "base/ip_address.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cstring>

#include <arpa/inet.h>

namespace tandemq {

IpAddress IpAddress::masked(unsigned prefix_bits) const {
  IpAddress network = *this;
  for (std::uint8_t& byte : network.bytes) {
    const unsigned kept = std::min(prefix_bits, 8U);
    byte = static_cast<std::uint8_t>(byte & (0xFF00U >> kept));
    prefix_bits -= kept;
  }
  return network;
}

IpAddress IpAddress::unmapped() const {
  constexpr std::array<std::uint8_t, 12> kMapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};
  if (!is_v6 || !std::equal(kMapped.begin(), kMapped.end(), bytes.begin())) return *this;
  return {false, {bytes[12], bytes[13], bytes[14], bytes[15]}};
}

bool IpNetwork::contains(const IpAddress& one) const {
  return one.masked(prefix_bits) == address;
}

std::optional<IpAddress> ip_address_from(const void* bytes, std::size_t size) {
  if (size != 4 && size != 16) return std::nullopt;
  IpAddress address{size == 16, {}};
  std::memcpy(address.bytes.data(), bytes, size);
  return address;
}

std::optional<IpAddress> parse_ip_address(std::string_view text) {
  if (text.find('\0') != text.npos) return std::nullopt;  // inet_pton() would ignore the rest.
  IpAddress address{text.find(':') != text.npos, {}};
  const int family = address.is_v6 ? AF_INET6 : AF_INET;
  if (::inet_pton(family, std::string(text).c_str(), address.bytes.data()) != 1)
    return std::nullopt;
  return address;
}

Result<IpNetwork> parse_ip_network(std::string_view text) {
  const auto refused = [text](const std::string& why) {
    return failure("{} is not an address or a network, such as 192.0.2.10 or 10.0.0.0/8: {}",
                   quote(text), why);
  };
  const std::size_t slash = text.find('/');
  const auto address = parse_ip_address(text.substr(0, slash));
  if (!address) return refused("expected an IPv4 or IPv6 address");
  unsigned bits = address->bits();
  if (slash != text.npos) bits = parse_number<unsigned>(text.substr(slash + 1)).value_or(bits + 1);
  if (bits > address->bits())
    return refused(fmt::format("the prefix length must be a number up to {}", address->bits()));
  if (address->masked(bits) != *address)
    return refused(fmt::format("it has bits set after the first {}", bits));
  return IpNetwork{*address, static_cast<std::uint8_t>(bits)};
}

std::string format_ip_address(const IpAddress& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(address.is_v6 ? AF_INET6 : AF_INET, address.bytes.data(), text.data(), text.size());
  return text.data();
}

std::string format_host_port(std::string_view host, std::uint16_t port) {
  const bool is_v6 = host.find(':') != host.npos;
  return fmt::format("{}:{}", is_v6 ? fmt::format("[{}]", host) : std::string(host), port);
}

std::string format_endpoint(const IpEndpoint& endpoint) {
  return format_host_port(format_ip_address(endpoint.address), endpoint.port);
}

std::string_view host_of(std::string_view endpoint) {
  if (!endpoint.starts_with('[')) return endpoint.substr(0, endpoint.rfind(':'));
  return endpoint.substr(1, endpoint.find_first_of("%]") - 1);
}

bool is_loopback(const IpAddress& address) {
  constexpr IpAddress kLoopbackV6{true, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
  const IpAddress plain = address.unmapped();
  return plain.is_v6 ? plain == kLoopbackV6 : plain.bytes[0] == 127;
}

std::optional<IpAddress> client_network(std::string_view endpoint) {
  const auto address = parse_ip_address(host_of(endpoint));
  if (!address) return std::nullopt;
  return address->unmapped().masked(64);
}

}  // namespace tandemq
