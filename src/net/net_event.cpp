#include "net/net_event.hpp"

namespace tandemq {
namespace {

constexpr const char* kHandshakes =
    "Handshakes of TLS with clients: full ones, those that resumed a session, those that failed.";
constexpr const char* kUpgrades = "Clients that asked for a WebSocket, and what they got.";
constexpr const char* kRefused =
    "Connections to listeners for proxies that were refused: from an address that is not a proxy, "
    "without a good PROXY header.";

constexpr std::array<NetMetric, kNetEvents> kMetrics = {{
    {NetPart::tls, "tls_handshakes_total", "result", "full", kHandshakes},
    {NetPart::tls, "tls_handshakes_total", "result", "resumed", kHandshakes},
    {NetPart::tls, "tls_handshakes_total", "result", "failed", kHandshakes},
    {NetPart::websocket, "websocket_upgrades_total", "result", "accepted", kUpgrades},
    {NetPart::websocket, "websocket_upgrades_total", "result", "refused", kUpgrades},
    {NetPart::proxy, "proxy_refused_total", "reason", "untrusted", kRefused},
    {NetPart::proxy, "proxy_refused_total", "reason", "header", kRefused},
}};

}  // namespace

const std::array<NetMetric, kNetEvents>& net_metrics() {
  return kMetrics;
}

}  // namespace tandemq
