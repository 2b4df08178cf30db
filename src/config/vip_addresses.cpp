#include "config/vip_addresses.hpp"

#include "base/ip_address.hpp"
#include "base/text.hpp"

#include <algorithm>

namespace tandemq {

std::vector<std::string> vip_addresses(const std::string& text) {
  return split_words(text);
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
