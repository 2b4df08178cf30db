#include "outbound/client_handshakes.hpp"

#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "outbound/http_message.hpp"
#include "outbound/websocket_wire.hpp"

namespace tandemq {
namespace {

std::string_view proxy_advice(int status, bool sent_login) {
  if (status == 407 || status == 401)  // Tinyproxy responds to a wrong password with 401.
    return sent_login ? "it refuses the login; check proxy_user and proxy_password_file, and that "
                        "it accepts Basic authentication"
                      : "it requires a login; set proxy_user and proxy_password_file";
  if (status == 403) return "its rules forbid this connection; many proxies allow only port 443";
  if (status >= 500) return "it cannot resolve or reach the server";
  return "check that it is an HTTP proxy that allows CONNECT";
}

std::string_view websocket_advice(int status) {
  if (status == 404) return "it has no WebSocket at this path; check the path of the address";
  if (status == 401 || status == 403) return "it denies access to this path";
  if (status >= 300 && status < 400) return "redirects are not followed; use the final address";
  if (status >= 500) return "it has an error, or cannot reach the broker behind it";
  return "this is not a WebSocket for MQTT; check the scheme, port and path of the address";
}

}  // namespace

std::string proxy_request(const HostPort& server, std::string_view login) {
  const std::string authority = format_host_port(server.host, server.port);
  std::string text = fmt::format("CONNECT {} HTTP/1.1\r\nHost: {}\r\n", authority, authority);
  if (!login.empty())
    text += fmt::format("Proxy-Authorization: Basic {}\r\n", encode_base64(login));
  return text + "\r\n";
}

Result<void> check_proxy_response(std::string_view head, bool sent_login) {
  const auto response = split_response_head(head);
  if (!response) return failure("it sends no valid HTTP response; check that it is an HTTP proxy");
  if (response->status / 100 == 2) return {};
  return failure("it responds with HTTP {}: {}", response->status,
                 proxy_advice(response->status, sent_login));
}

std::string websocket_request(const HostPort& server, bool tls, const std::string& path,
                              const std::string& key) {
  std::string host = format_host_port(server.host, server.port);
  if (server.port == (tls ? 443 : 80)) host.erase(host.rfind(':'));
  return fmt::format(
      "GET {} HTTP/1.1\r\nHost: {}\r\nUpgrade: websocket\r\nConnection: "
      "Upgrade\r\nSec-WebSocket-Key: {}\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: "
      "mqtt\r\n\r\n",
      path, host, key);  // [MQTT-6.0.0-3]
}

Result<void> check_websocket_response(std::string_view head, std::string_view key) {
  const auto response = split_response_head(head);
  if (!response)
    return failure(
        "the server sends no valid HTTP response: this is not a WebSocket; check the scheme and "
        "port of the address");
  if (response->status != 101)
    return failure("the server responds with HTTP {}: {}", response->status,
                   websocket_advice(response->status));
  // A repeated field is a list, and so matches nothing below.
  if (!equals_ignoring_case(response->field("Upgrade"), "websocket") ||
      response->field("Sec-WebSocket-Accept") != websocket_accept(key))
    return failure(
        "the response has a wrong Upgrade or Sec-WebSocket-Accept: this is not a WebSocket");
  if (!response->field("Sec-WebSocket-Extensions").empty())
    return failure("the server uses a WebSocket extension that was not offered");
  if (response->field("Sec-WebSocket-Protocol") != "mqtt")
    return failure(
        "the WebSocket at this path does not have the subprotocol mqtt; check the path of the "
        "address");
  return {};
}

}  // namespace tandemq
