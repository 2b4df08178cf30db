// Splits the URLs of all settings into their parts (RFC 3986 section 3). Each setting then decides
// which parts it allows. Pure functions that decode nothing and resolve no names; any thread.
#pragma once

#include "config/host_port.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq {

// Views into SCHEME://AUTHORITY/PATH?QUERY. A missing part is empty.
struct UrlParts {
  std::string_view scheme;     // Without "://".
  std::string_view authority;  // HOST or HOST:PORT, including any login before them.
  std::string_view path;       // With its first '/'.
  std::string_view query;      // With its '?'.

  // Returns whether at most a '/' follows the authority.
  [[nodiscard]] bool is_root() const { return path.size() <= 1 && query.empty(); }
};

// Splits any text. A '#' is an ordinary character, because a parameter may name a file.
UrlParts split_url(std::string_view url);

// A pair of schemes, such as http and https. A default port of 0 means that a URL must have a port.
struct UrlScheme {
  std::string_view name;  // The scheme without TLS. The one with TLS has an "s" at the end.
  std::uint16_t port = 0;
  std::uint16_t tls_port = 0;

  [[nodiscard]] bool matches(const UrlParts& url) const;
};
inline constexpr UrlScheme kHttpScheme = {"http", 80, 443};
inline constexpr UrlScheme kMqttScheme = {"mqtt", 1883, 8883};

// The server to which a URL leads. These parts of a URL are never secret.
struct UrlServer {
  bool tls = false;
  HostPort address;
};

// Returns the server, or nothing for another scheme, a login, an invalid host or port, or port 0.
std::optional<UrlServer> url_server(const UrlParts& url, const UrlScheme& scheme);

}  // namespace tandemq
