// ConnectionSetup takes a hub's connections from accept() to the point where they carry MQTT. The
// stages are the PROXY header, the TLS handshake and the WebSocket upgrade, each only if the
// listener uses it. All stages of a connection share one Origin, one deadline
// (limits.connect_timeout_ms) and one way to refuse. A handshake costs about a millisecond of CPU
// time, so the steps per turn of the loop are limited, and running handshakes go before new ones.
// Their number is limited by their memory. Owned by a Hub, and used on its thread.
#pragma once

#include "broker/event.hpp"
#include "config/listeners/listener_limits.hpp"
#include "server/net/client_socket.hpp"
#include "server/net/handshake_queue.hpp"
#include "server/net/net_event.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>

namespace tandemq {

struct ListenerWebSocket;
struct ProxyHeader;
struct UpgradeResponse;
class TlsContext;

// The values to take from a connection's PROXY header. With `none`, no header is expected.
enum class ProxyUse : std::uint8_t { none, address, address_and_user };

// The layers between a socket and MQTT. By default MQTT runs directly over TCP.
struct Transport {
  std::shared_ptr<const TlsContext> tls = nullptr;
  std::shared_ptr<const ListenerWebSocket> websocket = nullptr;
  ProxyUse proxy = ProxyUse::none;
};

class ConnectionSetup {
 public:
  using TimePoint = ClientSocket::TimePoint;

  // The memory of a running handshake, as measured with OpenSSL 3.0.
  static constexpr std::size_t kHandshakeBytes = 50'000;

  struct Callbacks {
    std::function<ClientSocket*(ConnectionId)> find;
    // Called when all stages are done.
    std::function<void(ClientSocket&, std::unique_ptr<Origin>)> serve;
    std::function<void(ClientSocket&, std::string reason)> remove;
    std::function<void(ClientSocket&)> update_interest;
    std::function<void(ClientSocket&)> watch;  // Arranges a call of check() in about a second.
    std::function<void(ClientSocket&)> send;   // Arranges to send the socket's output.
    std::function<void()> schedule_turn;
    std::function<void(NetEvent)> count;
    std::function<void(HandshakeFailed&&)> report;  // Reports a refusal to the core.
    // Logs a refusal, at most once a second. Optional.
    std::function<void(const std::string&)> log;
  };

  // Keeps a reference to `limits`, which must outlive this object.
  ConnectionSetup(const ListenerLimits& limits, Callbacks callbacks);

  // Starts the first stage of a new connection: PROXY header, TLS or WebSocket. If the transport
  // has none, calls Callbacks::serve at once.
  void begin(ClientSocket& socket, std::unique_ptr<Origin> origin, const Transport& transport);
  // Renews the budget of handshake steps, and lets waiting handshakes use the rest of the last one.
  void begin_turn();
  // Continues the PROXY header or the TLS handshake of a ready socket. `has_ended` says that the
  // peer has hung up. Returns true if the handshake is done and further input is already buffered.
  [[nodiscard]] bool advance(ClientSocket& socket, bool has_ended);
  // Consumes bytes of a WebSocket upgrade request, and responds once it is complete. Returns the
  // bytes after an accepted request, and none if it is incomplete or refused.
  std::span<char> read_upgrade(ClientSocket& socket, std::span<char> bytes);
  [[nodiscard]] bool wants_input(const ClientSocket& socket) const;
  [[nodiscard]] bool has_newcomers() const { return !newcomers_.empty(); }
  // Refuses the connection if its setup has exceeded limits.connect_timeout_ms. Otherwise arranges
  // another check.
  void check(ClientSocket& socket, TimePoint now);
  // Counts and reports a handshake as failed, and starts to close its connection.
  void refuse_handshake(ClientSocket& socket, const std::string& reason);
  // Drops the setup state of a closed socket. Returns true if it was still in setup, so that the
  // core never learned of it, and false otherwise.
  bool forget(const ClientSocket& socket);

 private:
  struct Newcomer {
    std::unique_ptr<Origin> origin;
    // The time of the accept plus the wait in the HandshakeQueue, or the end of the handshake.
    TimePoint began_at;
    TimePoint queued_at;
    ProxyUse proxy = ProxyUse::none;
    std::shared_ptr<const ListenerWebSocket> websocket;
    std::string bytes;  // The PROXY header or upgrade request received so far.
    enum class Handshake : std::uint8_t { unseen, queued, admitted, running };
    Handshake handshake = Handshake::unseen;
  };

  Newcomer& newcomer_of(const ClientSocket& socket) { return newcomers_.at(socket.id); }
  void begin_stage(ClientSocket& socket, ClientSocket::Phase stage);
  void end_header(ClientSocket& socket);
  void end_handshake(ClientSocket& socket);
  void finish(ClientSocket& socket);
  void log_refusal(const std::string& what, const Origin& origin, const std::string& reason);
  void report(const ClientSocket& socket, HandshakeFailed::Kind kind, const std::string& reason);
  // Starts to close a refused connection, and gives the client a second to read the reason.
  void begin_close(ClientSocket& socket, ClientSocket::Phase phase, const std::string& reason);

  void read_header(ClientSocket& socket);
  void on_header(ClientSocket& socket, const ProxyHeader& header);
  void refuse_header(ClientSocket& socket, const std::string& reason);

  [[nodiscard]] bool advance_handshake(ClientSocket& socket, bool has_ended);

  void end_upgrade(ClientSocket& socket, UpgradeResponse response);
  void refuse_upgrade(ClientSocket& socket, UpgradeResponse response);

  const ListenerLimits& limits_;
  const Callbacks callbacks_;
  std::unordered_map<ConnectionId, Newcomer> newcomers_;
  HandshakeQueue handshakes_;
  std::size_t handshake_steps_ = 0;  // The number of steps in this turn.
  bool is_crowded_ = false;  // Handshakes are waiting because the others have all the memory.
  TimePoint refusal_logged_at_;
};

}  // namespace tandemq
