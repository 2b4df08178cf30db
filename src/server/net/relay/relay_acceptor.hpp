// RelayAcceptor: the primary's end of the relay. It gets every connection to replication.listen,
// and tells a replication link from a relayed connection by the first byte. So the relay needs no
// port of its own, and its connections count against none of the limits for links. A handshake
// costs a few system calls and two HMACs, and only kCallersMax are under way, so a storm takes less
// than a time slice in each turn of the loop. Owned by PeerConnector; core thread.
#pragma once

#include "base/os/entropy.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "server/net/relay/relay_protocol.hpp"
#include "server/net/relay/relay_stats.hpp"
#include "server/net/relay/relayed_client.hpp"
#include "server/net/relay/relayed_listeners.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class RelayAcceptor {
 public:
  // The most connections whose first byte or header is awaited. The standby alone never fills them.
  static constexpr std::size_t kCallersMax = 2 * kRelaySetupsMax;
  // The file descriptors that a primary keeps free for handshakes, here and in its listeners.
  static constexpr std::size_t kFilesMax = kCallersMax + kRelaySetupsMax;

  struct Callbacks {
    // Receives a connection that is not relayed, with all its input unread.
    std::function<void(asio::ip::tcp::socket)> other;
    std::function<bool(const asio::ip::address&)> is_peer;  // May miss the peer behind NAT.
    std::function<bool()> serves;  // Returns whether this node is the primary, and stays that.
    std::function<void(RelayedClient)> accepted;
    std::function<void(const std::string&)> warn;  // Called for each refusal.
  };

  RelayAcceptor(const Config& config, Callbacks callbacks);
  ~RelayAcceptor() { close(); }
  RelayAcceptor(const RelayAcceptor&) = delete;
  RelayAcceptor& operator=(const RelayAcceptor&) = delete;

  void set_secrets(const std::vector<std::string>& secrets) { keys_ = relay_keys_of(secrets); }
  // Takes a non-blocking socket, which has replication.timeout_ms for its handshake. If too many
  // wait, closes the oldest one, and that of the peer only if there is no other.
  void add(asio::ip::tcp::socket socket);
  void close();  // Closes the waiting connections. No callback is called for them.

  [[nodiscard]] const RelayRefusals& refusals() const { return refusals_; }

 private:
  struct Caller {
    explicit Caller(asio::ip::tcp::socket accepted);
    asio::ip::tcp::socket socket;  // Closed once the caller has left callers_.
    asio::steady_timer timeout;
    asio::ip::address address;
    bool is_peer = false;
    std::string greetings;  // Empty until the caller's greeting is complete.
    std::string input;      // The part of the greeting or header that has arrived.
  };
  using Shared = std::shared_ptr<Caller>;

  void wait(const Shared& caller);
  void read_greeting(const Shared& caller);
  void read_header(const Shared& caller);
  void refuse(const Shared& caller, const std::string& reason);
  // Forgets the caller, and returns its socket.
  asio::ip::tcp::socket take(const Shared& caller);

  const Callbacks callbacks_;
  const RelayedListeners listeners_;
  const Milliseconds timeout_;
  RelayKeys keys_;
  Entropy entropy_;
  std::vector<Shared> callers_;  // The oldest one is first.
  asio::ip::address proved_;     // The address from which the last valid header came.
  RelayRefusals refusals_;
};

}  // namespace tandemq
