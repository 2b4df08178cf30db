// PairLinks: the replication links of this node. A LogReceiver follows the primary until this node
// leads, then a LogSender feeds the standby. A PeerConnector opens the connections for both. The
// PairController decides whether this node may connect, and how it answers a call.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "core/primary.hpp"
#include "failover/pair_controller.hpp"
#include "net/client_registry.hpp"
#include "pair/log_receiver.hpp"
#include "pair/log_sender.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/other_sites.hpp"
#include "pair/peer_connector.hpp"
#include "replication/feed.hpp"

#include <memory>
#include <string>

namespace tandemq {

class PairService;

class PairLinks {
 public:
  PairLinks(const NodeParts& node, failover::PairController& controller, OtherSites& sites,
            PairService& pair)
      : node_(node), controller_(controller), sites_(sites), pair_(pair) {}

  // Follows, and connects when the controller permits it. The error is for the operator.
  Result<void> start();
  void reload();
  void set_disk_low(bool low);
  void set_disk_late(bool late);  // See DiskGuard::is_late().
  // This node leads: it feeds a standby. Call replicate() with each batch of the runner.
  void lead(const Primary& primary, Feed& feed, LogSender::Shared shared);
  void replicate(Instant now) { sender_->replicate(now); }
  // If the peer has closed the link, dials the peer at once: a refused connection shows that its
  // process is dead.
  void dial_now();
  void stop();

  [[nodiscard]] bool leads() const { return feed_ != nullptr; }
  [[nodiscard]] bool has_link() const;    // To the standby, or to the primary.
  [[nodiscard]] bool is_in_sync() const;  // The other node is connected and lacks nothing.
  [[nodiscard]] Position end() const;     // Of the log of this node.
  [[nodiscard]] ClientRegistry& clients() { return clients_; }
  // Of a node that follows, or did.
  [[nodiscard]] LogReceiver& receiver() const { return *receiver_; }
  // Of a node that leads.
  [[nodiscard]] Feed& feed() const { return *feed_; }
  [[nodiscard]] const std::string& standby() const { return sender_->peer(); }  // Its node.id.

  void add_to(failover::PairView& view) const;
  void add_to(PairStatus& status) const;

  // ---- Called by the PeerConnector and the LogReceiver.
  [[nodiscard]] bool wants_link() const;
  // Accepts or refuses a peer that has connected and sent its Hello.
  void on_accepted(PeerConnector::Link link, Hello&& hello);
  // Sends the Hello on a connection that this node has opened.
  void on_dialled(const PeerConnector::Link& link);
  // Shows the peer's Welcome or Refused to the controller, before the Standby gets it.
  void on_hello_response(const Frame& response);
  void on_unreachable(bool refused);  // `refused`: no process listens there.

 private:
  void add_role_to(PairStatus& status) const;

  const NodeParts& node_;
  failover::PairController& controller_;
  OtherSites& sites_;
  PairService& pair_;
  ClientRegistry clients_;
  const Primary* primary_ = nullptr;  // Null: this node does not lead.
  Feed* feed_ = nullptr;              // The same.
  std::unique_ptr<LogReceiver> receiver_;
  std::unique_ptr<LogSender> sender_;  // Null: this node does not lead.
  std::unique_ptr<PeerConnector> connector_;
};

}  // namespace tandemq
