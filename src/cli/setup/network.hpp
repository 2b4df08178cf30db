// network: the addresses of this machine's interfaces, as the kernel lists them, and how two
// addresses relate. Called by main, its thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct NetworkAddress {
  std::string interface;
  std::string address;  // IPv4 or IPv6, as text.
  unsigned prefix = 0;
};

Result<std::vector<NetworkAddress>> network_addresses();

// Whether both are addresses of one family whose first `prefix` bits are the same.
bool same_network(const std::string& one, const std::string& other, unsigned prefix);
bool same_address(const std::string& one, const std::string& other);
// Returns the host of HOST:PORT, or an empty string if the text has another form.
std::string host_in(const std::string& address);
// Returns whether `host` is one of these addresses.
bool is_among(const std::vector<NetworkAddress>& addresses, const std::string& host);
// Not that of the network itself, nor the one of IPv4 by which all its machines are reached.
bool is_host_address(const std::string& address, unsigned prefix);

}  // namespace tandemq
