// vip_addresses: the virtual addresses of vip.address, one by one. Pure.
#pragma once

#include <string>
#include <vector>

namespace tandemq {

// "192.0.2.10/24 2001:db8::10/64" as two texts.
std::vector<std::string> vip_addresses(const std::string& text);
std::string without_prefix(const std::string& address);
// Returns whether vip.address lists the address. Prefixes are not compared.
bool lists_vip(const std::string& vip_address, const std::string& address);

}  // namespace tandemq
