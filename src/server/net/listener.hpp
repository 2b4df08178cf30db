// Listener serves one URL of the broker. It gives each new connection its Origin and its Transport,
// and passes it to the Acceptor. Connections come from its ListenerSockets, or through the
// standby's relay; the same limits apply to both. Owned by MqttServer; the thread of its
// io_context.
#pragma once

#include "base/ip_address.hpp"
#include "base/os/descriptor.hpp"
#include "base/result.hpp"
#include "config/listeners/listener_config.hpp"
#include "server/net/acceptor.hpp"
#include "server/net/listener_sockets.hpp"
#include "server/net/relay/relayed_client.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class Listener {
 public:
  // Creates a listener that is not bound yet. `tls` is null for a listener without TLS.
  Listener(asio::io_context& io, ListenerConfig config, Acceptor& acceptor,
           std::shared_ptr<const TlsContext> tls = nullptr);

  // See ListenerSockets for these methods.
  Result<void> open(std::vector<Descriptor> inherited = {}) {
    return sockets_.open(std::move(inherited));
  }
  void start() { sockets_.start(); }
  void close();
  std::vector<Descriptor> release() { return sockets_.release(); }
  [[nodiscard]] std::vector<std::string> bound_urls() const { return sockets_.bound_urls(); }

  // Sets the TLS context for future connections.
  void set_tls(std::shared_ptr<const TlsContext> tls) { transport_.tls = std::move(tls); }
  // Serves a client of the standby as soon as the limits allow. The standby waits for the response
  // until then, so its further clients stay in its own backlog. A closed listener closes `client`.
  void accept_relayed(RelayedClient client);

 private:
  void accept(Descriptor socket, const asio::ip::tcp::endpoint& peer, bool is_local);
  void admit_relayed();
  // Completes `origin`, and passes the connection from `peer` on unless the listener refuses it.
  void dispatch(Descriptor socket, std::unique_ptr<Origin> origin,
                const std::optional<IpEndpoint>& peer);

  Acceptor& acceptor_;
  ListenerSockets sockets_;
  const ListenerConfig& config_;  // Refers into sockets_.
  const SharedText url_;          // Shared by the Origin of each connection.
  Transport transport_;
  std::deque<RelayedClient> relayed_;  // The relayed clients that wait for the Acceptor.
  asio::steady_timer relayed_pause_;
};

}  // namespace tandemq
