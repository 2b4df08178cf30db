#include "config/vip_addresses.hpp"

#include "config/ip_network.hpp"

#include <algorithm>
#include <sstream>

namespace tandemq {

std::vector<std::string> vip_addresses(const std::string& text) {
  std::istringstream words(text);
  std::vector<std::string> addresses;
  for (std::string word; words >> word;) addresses.push_back(word);
  return addresses;
}

std::string without_prefix(const std::string& address) {
  return address.substr(0, address.find('/'));
}

bool lists_vip(const std::string& vip_address, const std::string& address) {
  const auto wanted = parse_ip_address(without_prefix(address));
  return wanted && std::ranges::any_of(vip_addresses(vip_address), [&](const std::string& one) {
           return parse_ip_address(without_prefix(one)) == wanted;
         });
}

}  // namespace tandemq
