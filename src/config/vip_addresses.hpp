// Splits and searches the list of virtual IP addresses in vip.address. Pure functions; any thread.
#pragma once

#include "base/ip_address.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct ListenerConfig;

// Splits a list such as "192.0.2.10/24 2001:db8::10/64" into its addresses.
std::vector<std::string> vip_addresses(const std::string& text);
// Returns the addresses of such a list as values, and skips invalid ones.
std::vector<IpAddress> parse_vip_addresses(const std::string& text);
// Removes the prefix length, such as "/24", from an address.
std::string without_prefix(const std::string& address);
// Returns whether vip.address lists the address. Prefixes are not compared.
bool lists_vip(const std::string& vip_address, const std::string& address);
// Returns "::" if `address` is an IPv6 address, with or without a prefix, and otherwise "0.0.0.0".
std::string wildcard_for(const std::string& address);
// Returns whether a listener accepts the clients that connect to `address`. Listeners with a host
// name or behind a local proxy are assumed to. If a cloud may translate the address
// (`is_translated`), any listener of its family will do.
bool has_listener_for(const std::vector<ListenerConfig>& listeners, const std::string& address,
                      bool is_translated = false);

}  // namespace tandemq
