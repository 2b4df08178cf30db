#include "config/admin_address.hpp"

#include "config/config.hpp"
#include "config/host_port.hpp"
#include "config/listeners/listener_parameters.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace tandemq {

Result<ListenerConfig> parse_admin_address(std::string_view text) {
  constexpr std::string_view kHttps = "https://";
  ListenerConfig address;
  address.url = text;
  address.scheme = "http";
  std::string_view host_port = text;
  if (text.starts_with(kHttps)) {
    address.scheme = "https";
    address.tls.emplace();
    address.websocket.emplace();  // Like WebSocket connections, these begin with HTTP.
    host_port.remove_prefix(kHttps.size());
    const std::size_t query = std::min(host_port.find('?'), host_port.size());
    if (auto applied = parse_listener_parameters(host_port.substr(query), address); !applied)
      return failure("'{}': {}", text, applied.error().text);
    host_port = host_port.substr(0, query);
    if (host_port.ends_with('/')) host_port.remove_suffix(1);
  }
  auto parsed = parse_host_port(host_port);
  if (!parsed) return tl::unexpected(std::move(parsed.error()));
  address.host = std::move(parsed->host);
  address.port = parsed->port;
  return address;
}

std::vector<ListenerConfig> tls_listeners(const Config& config) {
  std::vector<ListenerConfig> all = config.listeners;
  if (auto admin = parse_admin_address(config.admin_http)) all.push_back(std::move(*admin));
  std::erase_if(all, [](const ListenerConfig& one) { return !one.tls; });
  return all;
}

}  // namespace tandemq
