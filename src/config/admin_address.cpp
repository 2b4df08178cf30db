#include "config/admin_address.hpp"

#include "config/config.hpp"
#include "config/host_port.hpp"
#include "config/listeners/listener_parameters.hpp"
#include "config/url.hpp"

#include <string>
#include <utility>

namespace tandemq {

Result<ListenerConfig> parse_admin_address(std::string_view text) {
  ListenerConfig address;
  address.url = text;
  address.scheme = "http";
  std::string_view host_port = text;
  if (const UrlParts url = split_url(text); url.scheme == "https") {
    address.scheme = "https";
    address.tls.emplace();
    address.websocket.emplace();  // Like WebSocket connections, these begin with HTTP.
    if (auto applied = parse_listener_parameters(url.query, address); !applied)
      return failure("'{}': {}", text, applied.error().text);
    if (url.path.size() > 1) return failure("'{}': expected HOST:PORT without a /path", text);
    host_port = url.authority;
  }
  TRY(parsed, parse_host_port(host_port));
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
