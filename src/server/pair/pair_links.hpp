// PairLinks: the replication links of this node. A LogReceiver follows the primary until this node
// is promoted, and then a LogSender feeds the standby. A PeerConnector opens the connections for
// both. The PairController decides whether this node may dial, and whether it accepts a peer.
// The Relay, which outlives the Node, gets its settings and the state of the link from here.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "failover/pair_controller.hpp"
#include "replication/duplicate_watch.hpp"
#include "replication/feed.hpp"
#include "server/core/primary.hpp"
#include "server/net/client_registry.hpp"
#include "server/pair/log_receiver.hpp"
#include "server/pair/log_sender.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/node_status.hpp"
#include "server/pair/other_sites.hpp"
#include "server/pair/peer_connector.hpp"

#include <memory>
#include <optional>
#include <string>

namespace tandemq {

class PairService;

class PairLinks {
 public:
  PairLinks(const NodeParts& node, failover::PairController& controller, OtherSites& sites,
            PairService& pair)
      : node_(node), controller_(controller), sites_(sites), pair_(pair) {}

  // Starts as a standby, which dials when the controller permits it. Fails if the secrets or the
  // TLS files cannot be read, or if replication.listen cannot be opened.
  Result<void> start();
  // Applies the current secrets to future connections, and the current limits to the relay.
  void reload();
  // Passes the state of this node's disk, and its wish to hand over, to the Feed or the Standby.
  void poll();
  // Switches to feeding a standby. From now on, call replicate() for each batch of the Runner.
  void lead(const Primary& primary, Feed& feed, LogSender::Shared shared);
  void replicate(Instant now) { sender_->replicate(now); }
  // Dials the peer without delay after it has closed the link, because a refused connection shows
  // that its process is dead.
  void dial_now();
  // Sends the timeline's next report, unless the link is not ready or has a backlog.
  void share_timeline();
  void stop();

  [[nodiscard]] bool leads() const { return feed_ != nullptr; }
  [[nodiscard]] bool has_link() const;    // Returns whether a link to the peer exists.
  [[nodiscard]] bool is_in_sync() const;  // Returns whether the standby is connected and in sync.
  [[nodiscard]] Position end() const;     // Returns the end of this node's log.
  // Returns why this node could not replicate from a running primary, as a clause, or "".
  [[nodiscard]] std::string obstacle() const;
  [[nodiscard]] ClientRegistry& clients() { return clients_; }
  // Returns the receiver, which still exists, stopped, after a promotion.
  [[nodiscard]] LogReceiver& receiver() const { return *receiver_; }
  // Returns the Feed. Only for a primary.
  [[nodiscard]] Feed& feed() const { return *feed_; }
  // Returns the standby's node.id; empty if it has never been seen. Only for a primary.
  [[nodiscard]] const std::string& standby() const { return sender_->peer(); }

  void start_relay() const;
  // Tells the relay when the link to the primary has come or gone. Call it only while this node is
  // a standby and does not stop: a link that ends with a restart says nothing about the primary.
  void poll_relay();

  void add_to(failover::PairView& view) const;
  void add_to(PairStatus& status) const;

  // ---- Called by the PeerConnector and the LogReceiver.
  // Returns whether the peer should be dialled now.
  [[nodiscard]] bool wants_link() const;
  // Accepts or refuses a peer that has connected and sent its Hello.
  void on_accepted(PeerConnector::Link link, Hello&& hello);
  // Returns whether this node is the primary, and is not about to close its listeners.
  [[nodiscard]] bool serves_clients() const;
  void on_relayed(RelayedClient client);  // Serves a client of the standby.
  // Sends the Hello on a connection that this node has opened.
  void on_dialled(const PeerConnector::Link& link);
  // Passes the peer's Welcome or Refused to the controller, before the Standby gets it.
  void on_hello_response(const Frame& response);
  // Reports a failed dial to the controller. `refused` says that no process listens there.
  void on_unreachable(bool refused);
  void on_peer_heard();  // Reports that the peer has responded, but the handshake has failed.

 private:
  [[nodiscard]] std::optional<Instant> rival_heard_at(const PeerLink& caller,
                                                      const Hello& hello) const;
  void record_duplicate(bool is_duplicate);
  void configure_relay() const;
  [[nodiscard]] bool follows() const;
  void add_role_to(PairStatus& status) const;
  // Sets PairStatus::relay if either node has failover.relay. The peer's status must be complete.
  void add_relay_to(PairStatus& status) const;

  const NodeParts& node_;
  failover::PairController& controller_;
  OtherSites& sites_;
  PairService& pair_;
  ClientRegistry clients_;
  DuplicateWatch duplicates_;
  const Primary* primary_ = nullptr;  // Null unless this node is the primary.
  Feed* feed_ = nullptr;              // Null unless this node is the primary.
  std::unique_ptr<LogReceiver> receiver_;
  std::unique_ptr<LogSender> sender_;  // Null unless this node is the primary.
  std::unique_ptr<PeerConnector> connector_;
  bool followed_ = false;  // The result of follows() at the last poll_relay().
};

}  // namespace tandemq
