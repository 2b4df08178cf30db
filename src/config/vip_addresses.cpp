#include "config/vip_addresses.hpp"

#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "config/listeners/listener_url.hpp"

#include <algorithm>

namespace tandemq {

std::vector<std::string> vip_addresses(const std::string& text) {
  return split_words(text);
}

std::vector<IpAddress> parse_vip_addresses(const std::string& text) {
  std::vector<IpAddress> addresses;
  for (const std::string& word : vip_addresses(text))
    if (const auto address = parse_ip_address(without_prefix(word))) addresses.push_back(*address);
  return addresses;
}

std::string without_prefix(const std::string& address) {
  return address.substr(0, address.find('/'));
}

bool lists_vip(const std::string& vip_address, const std::string& address) {
  const auto wanted = parse_ip_address(without_prefix(address));
  return wanted && std::ranges::count(parse_vip_addresses(vip_address), *wanted) > 0;
}

std::string wildcard_for(const std::string& address) {
  return address.find(':') == std::string::npos ? "0.0.0.0" : "::";
}

bool has_listener_for(const std::vector<ListenerConfig>& listeners, const std::string& address,
                      bool is_translated) {
  return std::ranges::any_of(listeners, [&](const ListenerConfig& listener) {
    if (is_loopback(listener.host) && !listener.proxies.empty()) return true;
    if (!parse_ip_address(listener.host)) return !is_local(listener);
    if (is_translated) return wildcard_for(listener.host) == wildcard_for(address);
    return lists_vip(address + " " + wildcard_for(address), listener.host);
  });
}

}  // namespace tandemq
