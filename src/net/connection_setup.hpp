// ConnectionSetup: the connections of a hub from accept until they serve MQTT. What lies between a
// socket and MQTT is set up in stages: PROXY header, TLS handshake, upgrade to WebSocket, each only
// if the listener has it. All stages of a connection share one Origin, one deadline
// (limits.connect_timeout_ms after accept) and one way to refuse. A handshake costs a millisecond
// of CPU or so: only some run at the same time, and only a few steps are made in one turn of the
// loop. Owned by a Hub; its thread.
#pragma once

#include "broker/event.hpp"
#include "config/limits_config.hpp"
#include "net/client_socket.hpp"
#include "net/net_event.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

namespace tandemq {

struct ListenerWebSocket;
struct ProxyHeader;
struct UpgradeResponse;
class TlsContext;

// What is taken from the PROXY header of a connection; none: it has no such header.
enum class ProxyUse : std::uint8_t { none, address, address_and_user };

// What is between a socket and the packets of MQTT; without any of it they are right on TCP.
struct Transport {
  std::shared_ptr<const TlsContext> tls = nullptr;
  std::shared_ptr<const ListenerWebSocket> websocket = nullptr;
  ProxyUse proxy = ProxyUse::none;
};

class ConnectionSetup {
 public:
  using TimePoint = ClientSocket::TimePoint;

  // Handshakes of TLS that may have begun. The others wait, and what their clients send is not
  // read.
  static constexpr std::size_t kHandshakesMax = 256;

  struct Callbacks {
    std::function<ClientSocket*(ConnectionId)> find;
    std::function<void(ClientSocket&, std::unique_ptr<Origin>)> serve;  // All stages are done.
    std::function<void(ClientSocket&, std::string reason)> remove;
    std::function<void(ClientSocket&)> update_interest;
    std::function<void(ClientSocket&)> watch;  // Calls check() within a second or so.
    std::function<void(ClientSocket&)> send;   // There is something in its output.
    std::function<void()> schedule_turn;
    std::function<void(NetEvent)> count;
    std::function<void(HandshakeFailed&&)> report;  // To the core.
    std::function<void(const std::string&)> log;    // Optional. A refusal, once a second at most.
  };

  // `limits` are those of the node.
  ConnectionSetup(const LimitsConfig& limits, Callbacks callbacks);

  void begin(ClientSocket& socket, std::unique_ptr<Origin> origin, const Transport& transport);
  void begin_turn() { handshake_steps_ = 0; }
  // The socket is ready, and its stage is the PROXY header or the handshake. True: the handshake is
  // done, and the bytes behind it have come already.
  [[nodiscard]] bool advance(ClientSocket& socket, bool has_ended);
  // Takes the bytes of an upgrade to WebSocket and returns those behind it.
  std::span<char> read_upgrade(ClientSocket& socket, std::span<char> bytes);
  [[nodiscard]] bool wants_input(const ClientSocket& socket) const;
  [[nodiscard]] bool has_newcomers() const { return !newcomers_.empty(); }
  void check(ClientSocket& socket, TimePoint now);  // Refuses what takes too long.
  void forget_queued();                             // Those that are gone.
  // The socket is closed. False: it serves, so the core knows it.
  bool forget(const ClientSocket& socket);

 private:
  struct Newcomer {
    std::unique_ptr<Origin> origin;
    TimePoint accepted_at;
    ProxyUse proxy = ProxyUse::none;
    std::shared_ptr<const ListenerWebSocket> websocket;
    std::string bytes;      // What has come of the PROXY header or of the upgrade.
    TimePoint progress_at;  // Of the handshake.
    bool has_slot = false;  // Among the handshakes that have begun,
    bool queued = false;    // or waits for one.
  };

  Newcomer& newcomer_of(const ClientSocket& socket) { return newcomers_.at(socket.id); }
  void begin_stage(ClientSocket& socket, ClientSocket::Phase stage);
  void end_header(ClientSocket& socket);
  void end_handshake(ClientSocket& socket);
  void finish(ClientSocket& socket);
  void log_refusal(const std::string& what, const Origin& origin, const std::string& reason);
  // The client has a second to read why.
  void begin_close(ClientSocket& socket, ClientSocket::Phase phase, const std::string& reason);

  void read_header(ClientSocket& socket);
  void on_header(ClientSocket& socket, const ProxyHeader& header);
  void refuse_header(ClientSocket& socket, const std::string& reason);

  [[nodiscard]] bool advance_handshake(ClientSocket& socket, bool has_ended);
  void refuse_handshake(ClientSocket& socket, const std::string& reason);
  void acquire_slot(Newcomer& newcomer);
  void release_slot(Newcomer& newcomer);  // Another one gets it.

  void end_upgrade(ClientSocket& socket, UpgradeResponse response);
  void refuse_upgrade(ClientSocket& socket, UpgradeResponse response);

  const LimitsConfig& limits_;
  const Callbacks callbacks_;
  std::unordered_map<ConnectionId, Newcomer> newcomers_;
  std::size_t handshakes_ = 0;       // Begun.
  std::size_t handshake_steps_ = 0;  // Of this turn.
  std::vector<ConnectionId> handshakes_queued_;
  TimePoint refusal_logged_at_;
};

}  // namespace tandemq
