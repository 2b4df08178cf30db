// PairService: the node's part of a pair. It owns the PairController, which decides, and the parts
// that carry its actions out: the links to the other node, the virtual IP, the witness, the fence
// command, a switchover. It shows the controller what they see, and decides nothing.
// Owned by node, which has one only if there is a peer. Core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "core/primary.hpp"
#include "failover/pair_controller.hpp"
#include "failover/verdict.hpp"
#include "failover/vip/tickler.hpp"
#include "failover/vip/virtual_ip.hpp"
#include "failover/witness/witness.hpp"
#include "net/client_registry.hpp"
#include "pair/bridge_probe.hpp"
#include "pair/command_forwarder.hpp"
#include "pair/fence_command.hpp"
#include "pair/forwarded_commands.hpp"
#include "pair/keepalived_watch.hpp"
#include "pair/listener_probe.hpp"
#include "pair/log_sender.hpp"
#include "pair/network_probes.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/other_sites.hpp"
#include "pair/pair_links.hpp"
#include "pair/pair_requests.hpp"
#include "pair/pair_switchover.hpp"
#include "pair/peer_status_exchange.hpp"
#include "replication/feed.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <asio/steady_timer.hpp>

namespace tandemq {

class PairService {
 public:
  struct Callbacks {
    std::function<Result<void>()> lead;          // The error says why it does not.
    std::function<void()> restart;               // Another run of the node has to follow.
    std::function<bool()> is_serving;            // The listeners are open.
    std::function<bool()> is_stopping;           // This run is about to end.
    std::function<std::string()> try_listeners;  // See ListenerProbe.
    std::function<Lsn()> archived;               // See Committer.
    std::function<NodeStatus()> status;
    std::function<ConsoleUpdate()> console;  // See PeerStatusExchange.
    std::function<void(const ConsoleUpdate&)> on_console;
    std::function<DoctorFindings()> findings;
    std::function<void(const DoctorFindings&)> on_findings;
  };
  // Where a node begins to lead.
  struct LeadPosition {
    Term term;
    Position end;       // Of its log.
    Lsn tables_at = 0;  // The last record that the tables include.
  };

  PairService(NodeParts node, Callbacks callbacks);

  // Follows, and leads when the controller decides it. The error is for the operator.
  Result<void> start();
  // The configuration was read again.
  void reload();
  void set_disk_low(bool low) { links_.set_disk_low(low); }
  void resend_status() { peer_status_.resend(); }  // The other node has to know something now.

  // ---- Called by Callbacks::lead, in this order.
  // Stops following, writes the new term to the disk, then all that was received to the tables.
  Result<LeadPosition> begin_term();
  // `shared`: of the broker. Returns Runner::Role::replicate.
  std::function<void(Instant)> feed(const Primary& primary, Feed& feed, LogSender::Shared shared);
  void tickle_clients();  // Of the node that led before.
  // The site that this node has followed leads still: its bridges are connected there.
  [[nodiscard]] bool must_pause_bridges() const { return sites_.is_drill(); }

  // ---- The end of this run of the node.
  void begin_stop();   // The clients are leaving.
  void release_vip();  // They are gone, or have had time enough.
  [[nodiscard]] bool has_released_witness() const {
    return controller_.has_released();
  }  // The witness.
  void stop();

  // The two ends of the transport for commands that a standby forwards to its primary.
  [[nodiscard]] CommandForwarder& forwarder() { return forwarder_; }
  [[nodiscard]] ForwardedCommands& forwarded() { return forwarded_; }

  [[nodiscard]] PairRequests& requests() { return requests_; }  // Of operators.
  // Every kLookEvery, and when something may have changed.
  void poll();
  [[nodiscard]] PairStatus status() const;
  [[nodiscard]] ClientRegistry& clients() { return links_.clients(); }
  [[nodiscard]] Position end() const { return links_.end(); }  // Of the log.
  // Whether this node is about to stop leading: its role is `demoting`.
  [[nodiscard]] bool is_stepping_down() const;

  // ---- For its parts.
  [[nodiscard]] const Callbacks& callbacks() const { return callbacks_; }
  [[nodiscard]] PeerStatusExchange& peer_status() { return peer_status_; }
  [[nodiscard]] BridgeProbe& bridge_probe() { return bridge_probe_; }
  [[nodiscard]] OtherSites& sites() { return sites_; }
  [[nodiscard]] PairLinks& links() { return links_; }
  [[nodiscard]] PairSwitchover& switchover() { return switchover_; }
  // Schedules the controller's actions. Call it after each call that may have caused some.
  void schedule_actions();
  // Ends this run of the node, so that the next one takes its new role.
  void restart(const std::string& why, bool aside = false);
  // Adds an event to the history of roles.
  void record_role_event(std::string from, std::string_view event, std::string to, std::string why);
  void log(const failover::LogLine& line);

 private:
  struct Wait {  // See failover::wait_reason().
    Instant since = Instant::never();
    bool logged = false;
  };

  Result<void> prepare();
  void prepare_tickler();
  [[nodiscard]] failover::PairView current_view() const;
  void schedule_poll();
  [[nodiscard]] std::string waits_for() const;
  void log_wait();
  void watch_blocker();
  [[nodiscard]] Readiness readiness() const;
  void follow_primary_clock(Milliseconds ahead);

  // Those of a switchover are in PairSwitchover.
  void execute(const failover::RoleChanged& action);
  void execute(const failover::BeginTerm& action);
  void execute(const failover::ApplyQuorumChange& action);
  void execute(const failover::Restart& action) { restart(action.why, action.aside); }
  void execute(const failover::RunFence&) { fence_.run(); }
  void execute(const failover::AskWitness& action);
  void execute(const failover::NearMiss& action);
  void execute(const failover::LogLine& line) { log(line); }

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
  PairSwitchover switchover_;
  FenceCommand fence_;
  PairRequests requests_;
  std::unique_ptr<Witness> witness_;  // Null: there is none.
  std::optional<failover::VirtualIp> virtual_ip_;
  std::unique_ptr<failover::Tickler> tickler_;  // Null: idle clients are not woken,
  std::string tickler_error_;                   // and why.
  Wait wait_;
  std::optional<KeepalivedWatch> keepalived_;  // Empty: keepalived does not move the address.
  failover::DebouncedBlocker blocker_;
  std::string logged_blocker_;  // The last reason of a blocked verdict in the log.
  asio::steady_timer poll_timer_;
  bool actions_scheduled_ = false;  // act_later() has been called.
  bool vip_released_ = false;       // release_address() has been called.
};

}  // namespace tandemq
