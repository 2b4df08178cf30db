// Splits and searches the list of virtual IP addresses in vip.address. Pure functions; any thread.
#pragma once

#include <string>
#include <vector>

namespace tandemq {

// Splits a list such as "192.0.2.10/24 2001:db8::10/64" into its addresses.
std::vector<std::string> vip_addresses(const std::string& text);
// Removes the prefix length, such as "/24", from an address.
std::string without_prefix(const std::string& address);
// Returns whether vip.address lists the address. Prefixes are not compared.
bool lists_vip(const std::string& vip_address, const std::string& address);

}  // namespace tandemq
