// This directory lets a standby pass its clients on to the primary (failover.relay), so that a load
// balancer may choose either node. The Relay is the standby's end, and the RelayAcceptor the
// primary's.
//
// The Relay accepts clients while a probe shows that the peer would serve each of its listeners.
// When that is in doubt, new clients wait in the backlog for a second; then the listeners close, so
// that clients try another address. The listening sockets pass to the broker at a promotion, and
// back when the primary steps down, so no client is refused in between. All work runs on a thread
// of its own. Owned by serve(), so that it also runs while the next Node loads its data; call it on
// the core thread.
#pragma once

#include "base/os/worker_thread.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "replication/peer_link.hpp"
#include "server/core/log.hpp"
#include "server/net/listener_sockets.hpp"
#include "server/net/relay/relay_connections.hpp"
#include "server/net/relay/relay_stats.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

// Returns how many clients a standby may relay. Each takes two file descriptors and an ephemeral
// port, of which the replication link needs one too. `max_connections` is the effective limit.
std::size_t relay_clients_max(std::uint32_t max_connections);

class Relay {
 public:
  // The settings that a reload can change.
  struct Settings {
    std::vector<std::string> secrets;  // The secrets of the pair; not empty.
    std::size_t clients_max = 0;       // Further clients are closed at once.
    Milliseconds connect_timeout{};    // The time that a client may wait for the primary's verdict.
  };

  // Starts the thread, but opens no listener.
  Relay(const Config& config, std::shared_ptr<Logger> log);
  ~Relay();

  void configure(Settings settings);  // Call it before start().
  // Starts to relay, with the broker's sockets if there are any. Does nothing if it relays already.
  void start(OpenSockets sockets = {});
  // Stops relaying, and returns the listening sockets for the broker. Waits for one turn of the
  // relay's thread, which closes the connections afterwards.
  OpenSockets stop();
  // Probes the primary at once, because the replication link has come or gone. If the link has
  // gone, the primary may have vanished, so all connections are closed.
  void on_link_changed(bool is_up);

  // Returns why a relayed listener cannot be opened, as last seen; empty if all can or are open.
  [[nodiscard]] std::string blocker() const;
  [[nodiscard]] RelayStats stats() const;

 private:
  struct Entrance {           // A relayed listener.
    std::uint16_t index = 0;  // The position in Config::listeners.
    std::string rules;
    std::unique_ptr<ListenerSockets> sockets;
  };

  // The remaining methods run on the relay's thread.
  void tick();
  void listen(OpenSockets sockets);
  void check_listeners();
  [[nodiscard]] Instant next_at(std::uint16_t listener, Instant now) const;
  void accept(const Entrance& entrance, Descriptor client);
  void on_verdict(const Result<RelayVerdict>& verdict);
  void hold();  // Stops accepting until a probe succeeds.

  void probe();
  void dial(std::vector<std::string> addresses);  // Tries the addresses in order.
  // Asks for the verdict on the entrance with this position, and then on the following ones.
  void ask(Descriptor socket, const asio::ip::tcp::endpoint& peer, std::size_t position);
  void end_probe(const Result<asio::ip::tcp::endpoint>& primary);
  void publish();  // Updates the texts for the core thread, and logs a change.

  const ReplicationConfig replication_;
  const std::shared_ptr<Logger> log_;
  WorkerThread worker_;
  std::vector<Entrance> entrances_;
  RelayConnections connections_;
  PeerDialler dialler_;
  asio::steady_timer timer_;
  Milliseconds connect_timeout_{};
  bool is_active_ = false;
  bool is_listening_ = false;
  std::optional<asio::ip::tcp::endpoint> primary_;  // Set while clients are accepted.
  std::string last_address_;                        // The address of the last successful probe.
  Instant held_until_;                              // Without a primary, the listeners close then.
  Instant probe_at_;                                // Never while a probe is under way.
  std::uint64_t probe_number_ = 0;                  // Results of earlier probes are ignored.
  bool probe_failed_ = false;                       // Whether the last probe has failed.
  std::string probe_error_;
  std::string listen_error_;
  std::string logged_;  // The last problem in the log.
  Instant warned_at_;

  // Shared with the core thread.
  std::atomic<std::size_t> clients_max_{0};
  std::atomic<std::uint64_t> passed_{0};
  std::atomic<std::uint64_t> failed_{0};
  std::atomic<std::uint64_t> over_limit_{0};
  mutable std::mutex mutex_;  // Guards the two texts.
  std::string problem_;
  std::string blocker_;
};

}  // namespace tandemq
