#include "cli/setup/network.hpp"

#include "base/ip_address.hpp"
#include "base/os/socket_address.hpp"
#include "config/host_port.hpp"

#include <algorithm>
#include <cstdint>

namespace tandemq {

Result<std::vector<NetworkAddress>> network_addresses() {
  const TRY(here, interface_addresses());
  std::vector<NetworkAddress> all;
  for (const InterfaceAddress& one : *here)
    if (one.address) all.push_back({one.label, format_ip_address(*one.address), one.prefix_bits});
  return all;
}

bool same_network(const std::string& one, const std::string& other, unsigned prefix) {
  const auto first = parse_ip_address(one);
  const auto second = parse_ip_address(other);
  return first && second && first->masked(prefix) == second->masked(prefix);
}

bool same_address(const std::string& one, const std::string& other) {
  const auto first = parse_ip_address(one);
  return first && first == parse_ip_address(other);
}

std::string host_in(const std::string& address) {
  return parse_host_port(address).value_or(HostPort{}).host;
}

bool is_among(const std::vector<NetworkAddress>& addresses, const std::string& host) {
  return std::ranges::any_of(addresses, [&](auto& one) { return same_address(one.address, host); });
}

bool is_host_address(const std::string& address, unsigned prefix) {
  const auto ip = parse_ip_address(address);
  if (!ip || ip->is_v6 || prefix + 1 >= ip->bits()) return true;
  std::uint32_t number = 0;
  for (unsigned i = 0; i < ip->size(); ++i) number = number << 8U | ip->bytes[i];
  const std::uint32_t mask = UINT32_MAX >> prefix;
  return (number & mask) != 0 && (number & mask) != mask;
}

}  // namespace tandemq
