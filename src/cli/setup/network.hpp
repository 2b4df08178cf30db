// Lists the addresses of this machine's interfaces, and compares IP addresses given as text. Used
// by the main thread.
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

// Returns whether both are IP addresses of the same family with the same first `prefix` bits.
bool same_network(const std::string& one, const std::string& other, unsigned prefix);
// Returns whether both are the same IP address. Returns false for a host name.
bool same_address(const std::string& one, const std::string& other);
// Returns the host of HOST:PORT, or an empty string if the text has another form.
std::string host_in(const std::string& address);
// Returns whether `host` is one of these addresses.
bool is_among(const std::vector<NetworkAddress>& addresses, const std::string& host);
// Returns false for the network address and the broadcast address of an IPv4 network, and true
// otherwise.
bool is_host_address(const std::string& address, unsigned prefix);

}  // namespace tandemq
