// Parses the URLs of the HTTP services that a node calls: etcd (witness.etcd), the
// authentication service (auth.http_url) and the Kubernetes API (kubernetes.api). Pure functions;
// any thread.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

struct ServiceUrl {
  bool tls = false;
  std::string host;  // A name, or an IP address without brackets.
  std::uint16_t port = 0;
  std::string path;  // At least "/". Includes the query.
  std::string text;  // SCHEME://HOST:PORT, for messages. The path may be a secret.
};

// Parses "http://HOST:PORT" or "https://HOST:PORT". The error quotes the text.
Result<ServiceUrl> parse_etcd_url(const std::string& text);

// Parses "http://HOST:PORT/PATH", or the same with https. The port defaults to 80 or 443, and the
// path to "/". The error quotes the text.
Result<ServiceUrl> parse_http_login_url(const std::string& text);

// Parses "https://HOST:PORT"; the port defaults to 443. Accepts http only with a loopback address,
// as for `kubectl proxy`, because each request carries a token. The error quotes the text.
Result<ServiceUrl> parse_kubernetes_url(const std::string& text);

}  // namespace tandemq
