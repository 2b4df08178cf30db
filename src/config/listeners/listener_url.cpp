#include "config/listeners/listener_url.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/listeners/listener_parameters.hpp"
#include "config/url.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kForm =
    "expected mqtt://HOST:PORT or mqtts://HOST:PORT, ws://HOST:PORT/PATH or wss://HOST:PORT/PATH, "
    "or unix:///PATH";
constexpr std::string_view kUnix = "unix";
constexpr std::uint16_t kPortTls = 8883;
// MQTT over WebSocket has no registered ports. Mosquitto's examples use 9001.
constexpr std::uint16_t kPortWebSocket = 9001;
constexpr std::uint16_t kPortWebSocketTls = 9443;
constexpr std::size_t kPathSizeMax = 255;
constexpr std::size_t kSocketPathSizeMax = 107;  // sun_path has 108 bytes, including the zero.

// Returns the reason why the path is invalid, or an empty text.
std::string socket_path_error(const std::string& path) {
  if (!path.starts_with('/') || path.ends_with('/'))
    return "expected unix:///PATH, such as unix:///run/tandemq/mqtt.sock";
  if (path.size() > kSocketPathSizeMax)
    return fmt::format("the path of a unix socket has at most {} bytes", kSocketPathSizeMax);
  return {};
}

}  // namespace

Result<ListenerConfig> parse_listener_url(std::string_view url) {
  const auto refused = [&](std::string_view reason) { return failure("'{}': {}", url, reason); };
  const UrlParts parts = split_url(url);
  if (parts.scheme.empty()) return refused(kForm);
  ListenerConfig listener;
  listener.url = url;
  listener.scheme = parts.scheme;
  if (listener.scheme == "mqtts") {
    listener.tls.emplace();
    listener.port = kPortTls;
  } else if (listener.scheme == "ws") {
    listener.websocket.emplace();
    listener.port = kPortWebSocket;
  } else if (listener.scheme == "wss") {
    listener.tls.emplace();
    listener.websocket.emplace();
    listener.port = kPortWebSocketTls;
  } else if (listener.scheme != "mqtt" && listener.scheme != kUnix) {
    return refused("the scheme is not one of mqtt, mqtts, ws, wss and unix");
  }
  if (auto applied = parse_listener_parameters(parts.query, listener); !applied)
    return refused(applied.error().text);
  if (listener.scheme == kUnix) {
    auto path = decode_url_value(std::string(parts.authority).append(parts.path));
    if (!path) return refused(path.error().text);
    if (const std::string reason = socket_path_error(*path); !reason.empty())
      return refused(reason);
    listener.unix_path = std::move(*path);
    listener.port = 0;
    return listener;
  }
  if (!listener.websocket && parts.path.size() > 1) return refused("a listener has no /path");
  if (parts.path.size() > kPathSizeMax || !is_alphanumeric_or("-._~%!$&'()*+,;=:@/", parts.path))
    return refused("the /path has characters that a URL does not allow, or more than 255");
  // Escapes are kept, because a client's path is compared literally.
  if (listener.websocket && !parts.path.empty()) listener.websocket->path = parts.path;

  HostPort address{{}, listener.port};
  if (const auto reason = read_host_port(parts.authority, address); !reason.empty())
    return refused(reason);
  listener.host = std::move(address.host);
  listener.port = address.port;
  return listener;
}

bool is_local(const ListenerConfig& listener) {
  if (!listener.unix_path.empty()) return true;
  return is_loopback(listener.host) && listener.proxies.empty();
}

bool have_same_address(const ListenerConfig& one, const ListenerConfig& other) {
  return one.host == other.host && one.port == other.port && one.unix_path == other.unix_path &&
         (one.port != 0 || !one.unix_path.empty());
}

}  // namespace tandemq
