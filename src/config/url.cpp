#include "config/url.hpp"

namespace tandemq {

UrlParts split_url(std::string_view url) {
  constexpr std::string_view kMark = "://";
  UrlParts parts;
  if (const std::size_t end = url.find(kMark); end > 0 && end < url.find_first_of("/?")) {
    parts.scheme = url.substr(0, end);
    url.remove_prefix(end + kMark.size());
  }
  parts.authority = url.substr(0, url.find_first_of("/?"));
  url.remove_prefix(parts.authority.size());
  parts.path = url.substr(0, url.find('?'));
  parts.query = url.substr(parts.path.size());
  return parts;
}

bool UrlScheme::matches(const UrlParts& url) const {
  return url.scheme == name || url.scheme == std::string(name) + "s";
}

std::optional<UrlServer> url_server(const UrlParts& url, const UrlScheme& scheme) {
  UrlServer server;
  server.tls = url.scheme != scheme.name;
  server.address.port = server.tls ? scheme.tls_port : scheme.port;
  if (!scheme.matches(url) || !read_host_port(url.authority, server.address).empty() ||
      server.address.port == 0)
    return std::nullopt;
  return server;
}

}  // namespace tandemq
