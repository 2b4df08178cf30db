#include "server/net/net_event.hpp"

namespace tandemq {
namespace {

constexpr const char* kHandshakes =
    "TLS handshakes with clients, by result: full, resumed or failed.";
constexpr const char* kUpgrades = "WebSocket upgrade requests, by result: accepted or refused.";
constexpr const char* kRefused =
    "Connections that PROXY protocol listeners refused, by reason: an untrusted address or no "
    "valid PROXY header.";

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
