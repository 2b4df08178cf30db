// websocket_upgrade: checks the HTTP request with which a client asks for a WebSocket, and builds
// the response (RFC 6455 section 4.2, RFC 9110, MQTT 5 section 6). It serves nothing else: no
// files, no second request and no body, and it never negotiates an extension. Pure functions; any
// thread.
#pragma once

#include "base/wire.hpp"
#include "config/listeners/listener_config.hpp"

#include <cstddef>
#include <string>

namespace tandemq {

inline constexpr std::size_t kUpgradeSizeMax = 8'192;  // Bytes; a larger request gets status 431.
inline constexpr std::size_t kUpgradeLinesMax = 64;    // Lines, including the request line.

struct UpgradeResponse {
  bool accepted = false;
  std::string bytes;   // The HTTP response to send.
  std::string reason;  // The cause of a refusal, for the log.
  // Whether the request comes from a web page of another host that `origin` does not list.
  bool foreign_page = false;
  bool forwarded = false;  // Whether an HTTP proxy has forwarded the request.
};

// Returns the size of the request at the start of `received`, or 0 if it is incomplete. `seen` is
// the number of bytes that an earlier call has already searched.
std::size_t upgrade_size(ByteView received, std::size_t seen);

// Returns whether `received` can be part of an HTTP request. It cannot if it has a byte that HTTP
// forbids, as the first bytes of plain MQTT and of TLS do.
bool may_become_upgrade(ByteView received);

// Checks a complete upgrade request, and returns the HTTP response that accepts or refuses it.
// `is_local` says that the listener has a loopback address.
UpgradeResponse respond_to_upgrade(ByteView request, const ListenerWebSocket& rules,
                                   bool is_local = false);
UpgradeResponse refuse_malformed_upgrade();  // Returns a response with status 400.
UpgradeResponse refuse_oversized_upgrade();  // Returns a response with status 431.
UpgradeResponse refuse_late_upgrade();       // Returns a response with status 408.

}  // namespace tandemq
