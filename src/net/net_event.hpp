// NetEvent: what the network side of the broker counts, and the metric of each, in one table: a new
// one is a value here and a row in net_event.cpp. Constants; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace tandemq {

enum class NetEvent : std::uint8_t {
  tls_full,  // Handshakes.
  tls_resumed,
  tls_failed,
  websocket_done,  // Upgrades.
  websocket_refused,
  proxy_unlisted,  // Refused: its address is not in the listener's list of proxies.
  proxy_header,    // Refused: no valid PROXY header came in time.
};
inline constexpr std::size_t kNetEvents = 7;

// A metric is shown if a listener has this part.
enum class NetPart : std::uint8_t { tls, websocket, proxy };

struct NetMetric {
  NetPart part{};
  const char* name = "";  // Without its prefix.
  const char* label = "";
  const char* value = "";
  const char* help = "";
};

constexpr std::size_t index(NetEvent event) {
  return static_cast<std::size_t>(event);
}
const std::array<NetMetric, kNetEvents>& net_metrics();  // By NetEvent.

using NetCounts = std::array<std::uint64_t, kNetEvents>;

}  // namespace tandemq
