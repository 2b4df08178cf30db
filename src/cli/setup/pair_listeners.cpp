#include "cli/setup/pair_listeners.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "cli/setup/pair_plan.hpp"
#include "config/listeners/listener_url.hpp"
#include "config/old_settings.hpp"
#include "config/shared_settings.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>

namespace tandemq {
namespace {

bool has_public_listener(const Config& config, bool secure) {
  return std::ranges::any_of(config.listeners, [&](const ListenerConfig& one) {
    return !is_local(one) && !one.websocket && one.tls.has_value() == secure;
  });
}

std::string url_with_host(const ListenerConfig& listener, const std::string& host) {
  const std::size_t rest = listener.url.find_first_of("/?", listener.url.find("//") + 2);
  return fmt::format("{}://{}{}", listener.scheme, format_host_port(host, listener.port),
                     rest == std::string::npos ? "" : listener.url.substr(rest));
}

}  // namespace

std::string missing_listeners(const Config& config, const std::string& address) {
  std::string text;
  std::vector<ListenerConfig> listeners = config.listeners;
  const auto add = [&](const std::string& url) {
    text += fmt::format("listener = {}\n", url);
    listeners.push_back(parse_listener_url(url).value_or(ListenerConfig()));
  };
  if (!has_public_listener(config, false)) add(fmt::format("mqtt://0.0.0.0:{}", kMqttPort));
  if (!has_public_listener(config, true))
    add(fmt::format("mqtts://0.0.0.0:{}?cert={}&key={}", kMqttTlsPort, kPairCert, kPairKey));
  const std::string wildcard = wildcard_for(address);
  for (const ListenerConfig& listener : listeners) {
    const bool has_twin = std::ranges::any_of(listeners, [&](const ListenerConfig& other) {
      return other.port == listener.port && wildcard_for(other.host) == wildcard;
    });
    if (config.replication.peer.empty() && is_shared(listener, Config{}) && !has_twin)
      text += fmt::format("listener = {}\n", url_with_host(listener, wildcard));
  }
  return text;
}

std::string follower_listeners(const Config& config) {
  std::string everywhere;
  std::string moved;
  std::vector<std::uint16_t> ports;
  for (const ListenerConfig& listener : config.listeners) {
    if (is_local(listener)) continue;
    if (is_shared(listener, Config{})) {
      everywhere += line_with_old_names("listener", listener.url);
    } else if (std::find(ports.begin(), ports.end(), listener.port) == ports.end()) {
      moved +=
          line_with_old_names("listener", url_with_host(listener, wildcard_for(listener.host)));
      ports.push_back(listener.port);
    }
  }
  return everywhere.empty() ? moved : everywhere;
}

}  // namespace tandemq
