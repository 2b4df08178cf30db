// ClientSocket is a client's socket together with its per-connection state. It reads and sends when
// its hub tells it to, and makes no decisions. An idle one holds no buffer. Owned by a Hub, and
// used on its thread.
#pragma once

#include "base/ids.hpp"
#include "base/ip_address.hpp"
#include "base/os/descriptor.hpp"
#include "mqtt/alias.hpp"
#include "server/net/inbox.hpp"
#include "server/net/outbox.hpp"
#include "server/net/poller.hpp"
#include "server/net/publish_gate.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include <sys/types.h>

namespace tandemq {

class TlsStream;
struct WebSocketStream;

// These behave like recv() and send(), but call the kernel directly. The C library's wrappers are
// cancellation points, which costs four locked instructions per call, and we never cancel a thread.
ssize_t receive_bytes(int socket, std::span<char> buffer);
ssize_t send_bytes(int socket, const void* bytes, std::size_t size, int flags);

class ClientSocket {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  enum class Phase : std::uint8_t {
    proxy_header,  // Reading the PROXY header. The core learns of the connection only in `serving`.
    handshaking,   // In the TLS handshake.
    upgrading,     // In the WebSocket upgrade.
    serving,       // Packets go both ways.
    flushing,      // Closing: the outbox is sent, and input is no longer passed on.
    // Our side is shut down. Input is discarded until the peer closes too, so that the peer reads
    // our last packet and not a reset.
    lingering,
  };
  struct Ending {
    TimePoint deadline;  // The time at which the socket is closed without waiting for the peer.
    std::string reason;
    TimePoint began = std::chrono::steady_clock::now();
  };
  struct ReadResult {
    std::size_t size = 0;
    bool ended = false;  // Whether the connection has ended; `error` is 0 if the peer closed it.
    int error = 0;
    bool wants_output = false;  // Whether TLS must write before it can continue.
  };
  enum class SendResult : std::uint8_t { all_sent, blocked, failed };

  // Takes ownership of `socket`, which must be non-blocking.
  ClientSocket(ConnectionId id, int socket, std::unique_ptr<TlsStream> tls = nullptr);
  ~ClientSocket();  // Closes the socket.

  // Returns whether the connection is still being set up. See ConnectionSetup.
  [[nodiscard]] bool in_setup() const { return phase < Phase::serving; }
  [[nodiscard]] bool awaits_connect_response() const {
    return phase == Phase::serving && inbox.has_connect() && !connect_responded;
  }
  // Reads once, without blocking. A size of 0 without `ended` means that no data is available.
  ReadResult read(std::span<char> buffer);
  // Sends until the outbox is empty or the socket is full, and adds the count to `bytes_sent`.
  SendResult send(PendingPool& pool, std::uint64_t& bytes_sent);
  // Lets each packet begin a TCP segment and a TLS record. send() then also returns `blocked` after
  // kSeparateWritesMax writes. Call it before the first output, and not with WebSocket.
  void separate_packets();
  // Shuts down the sending side. Returns false if TLS's close_notify does not fit into the socket.
  bool shut_output();

  const ConnectionId id;
  const Descriptor descriptor;
  Interest interest;  // The events that the poller watches for.
  Phase phase : 3 = Phase::serving;
  // The broker has responded to the CONNECT. Reading pauses between the CONNECT and that response.
  bool connect_responded : 1 = false;
  bool dirty : 1 = false;         // The socket is on the hub's list of those with output.
  bool send_waiting : 1 = false;  // The socket is full; the poller reports when it has room.
  bool deferred : 1 = false;      // Reading is paused while the core is behind.
  bool may_read : 1 = true;       // The broker allows reading.
  bool output_lost : 1 = false;   // Sending has failed, but earlier input is still processed.
  bool overflowed : 1 = false;    // The broker has been told that the client reads too slowly.
  bool watched : 1 = false;       // The socket is on the hub's list of those with a deadline.
  bool throttled : 1 = false;     // Reading is paused because the gate is closed.
  bool logged_in : 1 = false;     // The broker has accepted the login.
  // A hang-up before the response to the CONNECT has been handled.
  bool hangup_handled : 1 = false;
  bool is_internal : 1 = false;    // The client is part of this process, and has no rate limit.
  bool is_relayed : 1 = false;     // The other end of the socket is the standby, not the client.
  bool routed : 1 = false;         // The client may have routes in the FastPath.
  bool notify : 1 = false;         // The broker waits for a SentAll event.
  bool is_sink : 1 = false;        // See Accepted.
  bool separates : 1 = false;      // See separate_packets().
  std::uint16_t listener = 0;      // ListenerConfig::number
  std::uint16_t inflight_max = 0;  // See Accepted.
  std::uint32_t held_bytes = 0;    // See Hub::hold().
  TimePoint progress_at;  // The time of the last progress in sending, while send_waiting is set.
  Inbox inbox;
  Outbox outbox;
  std::unique_ptr<mqtt::OutboundAliases> aliases;  // Null if the client accepts no topic aliases.
  std::unique_ptr<Ending> ending;                  // Null unless the connection is closing.
  std::unique_ptr<PublishGate> gate;               // Null if no rate limit applies.
  const std::unique_ptr<TlsStream> tls;            // Null without TLS.
  std::unique_ptr<WebSocketStream> websocket;      // Null without WebSocket.
};

// Returns both endpoints of a TCP socket, or nothing if the peer has gone or it is not TCP.
std::optional<FourTuple> ends_of(int socket);

// This is the hub's share of an idle connection's memory. The broker's share is additional.
static_assert(sizeof(ClientSocket) <= 96, "an idle connection stays within its budget");

}  // namespace tandemq
