// This directory connects the decisions about a pair to the outside world. The replication and
// failover code is pure, so that the simulator can run it; the classes here give it sockets,
// timers, threads and external commands. They report what they observe and execute the resulting
// actions, but make no failover decisions themselves.
//
// PairService: the root of these classes. It owns the PairController, and the components that
// execute its actions: the links to the peer, the virtual IP, the witness, the fence command and
// the switchover.
// Owned by the Node, which has one only if there is a peer; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/pair_controller.hpp"
#include "failover/verdict.hpp"
#include "failover/vip/tickler.hpp"
#include "failover/vip/virtual_ip.hpp"
#include "failover/witness/witness.hpp"
#include "replication/feed.hpp"
#include "server/core/primary.hpp"
#include "server/net/client_registry.hpp"
#include "server/pair/bridge_probe.hpp"
#include "server/pair/command_forwarder.hpp"
#include "server/pair/fence_command.hpp"
#include "server/pair/forwarded_commands.hpp"
#include "server/pair/keepalived_watch.hpp"
#include "server/pair/kubernetes_service.hpp"
#include "server/pair/listener_probe.hpp"
#include "server/pair/log_sender.hpp"
#include "server/pair/network_probes.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/node_status.hpp"
#include "server/pair/other_sites.hpp"
#include "server/pair/pair_links.hpp"
#include "server/pair/pair_requests.hpp"
#include "server/pair/pair_switchover.hpp"
#include "server/pair/peer_status_exchange.hpp"
#include "server/pair/port_probe.hpp"
#include "server/pair/vip_conflict_watch.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <asio/steady_timer.hpp>

namespace tandemq {

class PairService {
 public:
  struct Callbacks {
    std::function<Result<void>()> lead;  // Makes the node the primary, or fails.
    std::function<void()> restart;       // Ends this run of the node, and starts another.
    std::function<bool()> is_serving;    // Returns whether the listeners are open.
    std::function<bool()> is_stopping;   // Returns whether this run is about to end.
    // Returns whether this node has handed over, and exits after shutdown.delay_ms.
    std::function<bool()> is_leaving;
    std::function<std::string()> try_listeners;  // See ListenerProbe.
    std::function<Lsn()> archived;               // See Committer.
    std::function<NodeStatus()> status;
    std::function<void(RelayedClient)> accept_relayed;
    std::function<std::vector<Report>()> reports;  // See PeerStatusExchange for these two.
    std::function<void(const Report&)> on_report;
  };
  // The term and the log position at which a node begins as the primary.
  struct LeadPosition {
    Term term;
    Position end;       // The end of its log.
    Lsn tables_at = 0;  // The last record that the tables include.
  };

  PairService(NodeParts node, Callbacks callbacks);

  // Starts as a standby, which becomes the primary when the controller decides so. Fails if a
  // setting is invalid, or if a port or a file cannot be opened.
  Result<void> start();
  // Applies a reloaded configuration.
  void reload();
  // Sends this node's status to the peer again, without waiting for the next interval.
  void resend_status() { peer_status_.resend(); }

  // ---- Called by Callbacks::lead, in this order.
  // Stops following, writes the new term to disk, and then writes all received records to the
  // tables. Fails if the controller cannot begin the term.
  Result<LeadPosition> begin_term();
  // Starts to feed the standby and the followers. Returns the function for Runner::Role::replicate.
  std::function<void(Instant)> feed(const Primary& primary, Feed& feed, LogSender::Shared shared);
  void tickle_clients();  // Makes the previous primary's idle clients reconnect at once.
  // Returns whether this node was promoted for a drill, in which the other site's primary still
  // runs the bridges.
  [[nodiscard]] bool must_pause_bridges() const { return sites_.is_drill(); }

  // ---- The end of this run of the node.
  // Starts to give up the lead at the witness, while the clients disconnect. A standby that `exits`
  // tells its primary, which then continues alone without a further proof.
  void begin_stop(bool exits);
  void release_vip();  // Gives up the virtual IP, once the clients have left or timed out.
  [[nodiscard]] bool has_released_witness() const { return controller_.has_released(); }
  void stop();

  // Returns the standby's end of the transport for commands that it forwards to its primary.
  [[nodiscard]] CommandForwarder& forwarder() { return forwarder_; }
  // Returns the primary's end of the transport for commands that its standby forwards.
  [[nodiscard]] ForwardedCommands& forwarded() { return forwarded_; }

  [[nodiscard]] PairRequests& requests() { return requests_; }
  [[nodiscard]] PairSwitchover& switchover() { return switchover_; }
  [[nodiscard]] FenceCommand& fence() { return fence_; }
  // Checks the listeners, disk, virtual IP and peer, lets the PairController decide, and schedules
  // its actions. Runs every PairController::poll_interval(); also call it when something may have
  // changed.
  void poll();
  [[nodiscard]] PairStatus status() const;
  [[nodiscard]] ClientRegistry& clients() { return links_.clients(); }
  // Returns the end of this node's log.
  [[nodiscard]] Position end() const { return links_.end(); }
  // Returns whether this node is about to stop being the primary: its role is `demoting`.
  [[nodiscard]] bool is_stepping_down() const;
  // Returns when the interface of the virtual IP lost its carrier, or never.
  [[nodiscard]] Instant carrier_gone_at() const { return virtual_ip_->carrier_gone_at(); }
  // Returns whether the peer's port has refused a connection since the last contact.
  [[nodiscard]] bool is_peer_dead() const { return controller_.facts().refused; }
  // Returns why the old primary has offered the lead to this node; empty if that was planned.
  [[nodiscard]] const std::string& offer_reason() const { return controller_.offer_reason(); }

  // ---- For the components.
  [[nodiscard]] const Callbacks& callbacks() const { return callbacks_; }
  [[nodiscard]] PeerStatusExchange& peer_status() { return peer_status_; }
  [[nodiscard]] BridgeProbe& bridge_probe() { return bridge_probe_; }
  [[nodiscard]] OtherSites& sites() { return sites_; }
  [[nodiscard]] PairLinks& links() { return links_; }
  [[nodiscard]] ListenerProbe& listeners() { return listeners_; }
  // Schedules the controller's actions. Call it after each controller call that may cause some.
  void schedule_actions();
  // Ends this run of the node, so that the next run starts in its new role. With `aside`, a primary
  // leads again if its peer has not led meanwhile. Only the first call has an effect.
  void restart(const std::string& why, bool aside = false);
  // Adds an event to the role history.
  void record_role_event(std::string from, std::string_view event, std::string to, std::string why);
  void log(const LogLine& line);

 private:
  struct Wait {  // See failover::wait_reason().
    Instant since = Instant::never();
    std::string reason;            // The reason at the last poll.
    std::set<std::string> logged;  // The first clause of each reason that was logged.
  };

  Result<void> prepare();
  void prepare_tickler();
  [[nodiscard]] failover::PairView current_view() const;
  void schedule_poll();
  [[nodiscard]] std::string waits_for() const;
  void log_wait();
  void watch_blocker();
  void report_blocker();
  void watch_client_network();
  [[nodiscard]] Readiness readiness() const;
  void follow_primary_clock(Milliseconds ahead);

  // Execute the controller's actions. PairSwitchover executes those of a switchover.
  void execute(const failover::RoleChanged& action);
  void execute(const failover::BeginTerm& action);
  void execute(const failover::ApplyQuorumChange& action);
  void execute(const failover::Restart& action) { restart(action.why, action.aside); }
  void execute(const failover::RunFence&) { fence_.run(); }
  void execute(const failover::AskWitness& action);
  void execute(const failover::NearMiss& action);
  void execute(const LogLine& line) { log(line); }

  const NodeParts node_;
  const Callbacks callbacks_;
  failover::PairController controller_;
  PeerStatusExchange peer_status_;
  BridgeProbe bridge_probe_;
  CommandForwarder forwarder_;
  ForwardedCommands forwarded_;
  OtherSites sites_;
  PairLinks links_;
  NetworkProbes probes_;
  ListenerProbe listeners_;
  PortProbe ports_{node_};
  VipConflictWatch vip_conflicts_{node_};
  PairSwitchover switchover_;
  FenceCommand fence_;
  PairRequests requests_;
  KubernetesService service_{node_, controller_, [this](const LogLine& l) { log(l); }};
  std::unique_ptr<Witness> witness_;  // Null without a witness.
  std::optional<failover::VirtualIp> virtual_ip_;
  std::unique_ptr<failover::Tickler> tickler_;  // Null if tickle ACKs cannot be sent.
  std::string tickler_error_;                   // The reason why tickler_ is null.
  Wait wait_;
  std::optional<KeepalivedWatch> keepalived_;  // Empty unless keepalived moves the virtual IP.
  failover::DebouncedBlocker blocker_;
  bool blocked_only_by_api_ = false;  // See failover::is_blocked_only_by_api().
  std::string logged_blocker_;        // The last logged reason for a blocked verdict.
  asio::steady_timer poll_timer_;
  Milliseconds poll_interval_{};    // The interval with which `poll_timer_` was set.
  bool actions_scheduled_ = false;  // Whether the task of schedule_actions() is pending.
  bool vip_released_ = false;
};

}  // namespace tandemq
