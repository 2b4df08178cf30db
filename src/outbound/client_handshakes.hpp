// client_handshakes: the HTTP requests with which a client asks a proxy for a tunnel (RFC 9110
// section 9.3.6) and a server for a WebSocket (RFC 6455 section 4.1), and the checks of their
// responses. An error is a clause for the operator, and never quotes the peer or a password.
// Pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "config/host_port.hpp"

#include <string>
#include <string_view>

namespace tandemq {

// Returns a CONNECT request for a tunnel to `server`. `login` is "USER:PASSWORD", or empty.
std::string proxy_request(const HostPort& server, std::string_view login);
// Checks that the proxy has opened the tunnel. `head` is the response as far as it could be read.
Result<void> check_proxy_response(std::string_view head, bool sent_login);

// Returns an upgrade request for the subprotocol mqtt. `key` is the Sec-WebSocket-Key, in Base64.
std::string websocket_request(const HostPort& server, bool tls, const std::string& path,
                              const std::string& key);
// Checks that the server has accepted the upgrade request with this key.
Result<void> check_websocket_response(std::string_view head, std::string_view key);

}  // namespace tandemq
