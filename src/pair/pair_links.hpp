// PairLinks: the replication links of this node. A LogReceiver follows the primary until this node
// leads, then a LogSender feeds the standby. A PeerConnector opens the connections for both. The
// PairController decides whether this node may connect, and how it answers a call.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "core/primary.hpp"
#include "failover/pair_controller.hpp"
#include "net/client_roll.hpp"
#include "pair/bridge_reach.hpp"
#include "pair/log_receiver.hpp"
#include "pair/log_sender.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/other_sites.hpp"
#include "pair/peer_about.hpp"
#include "pair/peer_connector.hpp"
#include "replication/feed.hpp"

#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace tandemq {

class PairLinks {
 public:
  // What the nodes say to each other beside the log.
  struct Beside {
    PeerAbout& about;
    BridgeReach& reach;
    CommandForwarder& forwarder;
    ForwardedCommands& forwarded;
  };
  struct Callbacks {
    std::function<Lsn()> archived;  // See Committer.
    std::function<bool()> stops;    // This run of the node is about to end.
    std::function<void()> look;     // The controller has to look at what has changed.
    std::function<void()> act;      // The controller may have actions.
    std::function<void(const std::string& why)> restart;
    // The standby's operator wants a switchover. The primary does not hand over.
    std::function<void()> switchover_wished;
    std::function<void(const std::string& why)> switchover_refused;
  };

  PairLinks(const NodeParts& node, failover::PairController& controller, OtherSites& sites,
            Beside beside, Callbacks callbacks)
      : node_(node),
        controller_(controller),
        sites_(sites),
        beside_(beside),
        callbacks_(std::move(callbacks)) {}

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
  [[nodiscard]] ClientRoll& clients() { return clients_; }
  // Of a node that follows, or did.
  [[nodiscard]] LogReceiver& receiver() const { return *receiver_; }
  // Of a node that leads.
  [[nodiscard]] Feed& feed() const { return *feed_; }
  [[nodiscard]] const std::string& standby() const { return sender_->peer(); }  // Its node.id.

  void add_to(failover::PairView& view) const;
  void add_to(PairStatus& status) const;

 private:
  void follow();
  [[nodiscard]] bool wants_link() const;
  void take_call(PeerConnector::Link link, Hello&& hello);
  void answer_call(const PeerConnector::Link& link);
  void take_answer(const Frame& answer);
  void add_role_to(PairStatus& status) const;

  const NodeParts& node_;
  failover::PairController& controller_;
  OtherSites& sites_;
  const Beside beside_;
  const Callbacks callbacks_;
  ClientRoll clients_;
  const Primary* primary_ = nullptr;  // Null: this node does not lead.
  Feed* feed_ = nullptr;              // The same.
  std::unique_ptr<LogReceiver> receiver_;
  std::unique_ptr<LogSender> sender_;  // Null: this node does not lead.
  std::unique_ptr<PeerConnector> connector_;
};

}  // namespace tandemq
