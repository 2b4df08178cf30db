#include "config/service_url.hpp"

#include "base/fmt.hpp"
#include "config/host_port.hpp"
#include "config/options/secret_values.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace tandemq {

Result<EtcdUrl> parse_etcd_url(const std::string& text) {
  constexpr std::string_view kPlain = "http://";
  constexpr std::string_view kTls = "https://";
  EtcdUrl url;
  url.text = text;
  url.tls = text.starts_with(kTls);
  if (!url.tls && !text.starts_with(kPlain))
    return failure("witness.etcd: '{}' does not begin with http:// or https://", text);
  std::string_view rest(text);
  rest.remove_prefix((url.tls ? kTls : kPlain).size());
  if (rest.ends_with('/')) rest.remove_suffix(1);
  const auto address = parse_host_port(rest);
  if (!address) return failure("witness.etcd: " + address.error().text);
  if (address->port == 0) return failure("witness.etcd: '{}': port 0 is not valid", text);
  url.host = address->host;
  url.port = address->port;
  return url;
}

Result<HttpLoginUrl> parse_http_login_url(const std::string& text) {
  constexpr std::string_view kMark = "://";
  const auto malformed =
      failure("auth.http_url = '{}': expected http://HOST:PORT/PATH or https://…",
              without_secrets("auth.http_url", text));
  const std::size_t mark = text.find(kMark);
  const std::string scheme = text.substr(0, mark);
  if (mark == std::string::npos || (scheme != "http" && scheme != "https")) return malformed;
  for (const char c : text)
    if (static_cast<unsigned char>(c) <= ' ' || c == '#' || c == '@' || c == '\x7F')
      return failure(
          "auth.http_url: the URL must not contain spaces, '#', or a user name before '@'");
  const std::size_t host = mark + kMark.size();
  const std::size_t slash = std::min(text.find('/', host), text.size());
  std::string authority = text.substr(host, slash - host);
  const std::size_t colon = authority.rfind(':');
  if (colon == std::string::npos || authority.ends_with(']'))
    authority += scheme == "http" ? ":80" : ":443";
  auto server = parse_etcd_url(fmt::format("{}://{}", scheme, authority));
  if (!server) return malformed;
  const std::string path = text.substr(slash);
  return HttpLoginUrl{std::move(*server), path.empty() ? "/" : path};
}

Result<EtcdUrl> parse_kubernetes_url(const std::string& text) {
  const auto url = parse_http_login_url(text);
  if (url && url->path == "/" && (url->server.tls || is_loopback(url->server.host)))
    return url->server;
  return failure("kubernetes.api = '{}': expected https://HOST:PORT, or http:// on loopback", text);
}

}  // namespace tandemq
