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
#include "pair/bridge_reach.hpp"
#include "pair/command_forwarder.hpp"
#include "pair/fence_command.hpp"
#include "pair/forwarded_commands.hpp"
#include "pair/keepalived_watch.hpp"
#include "pair/listener_trial.hpp"
#include "pair/log_sender.hpp"
#include "pair/network_probes.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/other_sites.hpp"
#include "pair/pair_links.hpp"
#include "pair/pair_requests.hpp"
#include "pair/pair_switchover.hpp"
#include "pair/peer_about.hpp"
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
    std::function<bool()> serves;                // The listeners are open.
    std::function<bool()> stops;                 // This run is about to end.
    std::function<std::string()> try_listeners;  // See ListenerTrial.
    std::function<Lsn()> archived;               // See Committer.
    std::function<NodeStatus()> status;
    std::function<ConsoleUpdate()> console;  // See PeerAbout.
    std::function<void(const ConsoleUpdate&)> take_console;
    std::function<DoctorFindings()> findings;
    std::function<void(const DoctorFindings&)> take_findings;
  };
  // Where a node begins to lead.
  struct Beginning {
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
  void renew_about() { about_.renew(); }  // The other node has to know something now.

  // ---- Called by Callbacks::lead, in this order.
  // Stops following, writes the new term to the disk, then all that was received to the tables.
  Result<Beginning> begin_term();
  // `shared`: of the broker. Returns Runner::Role::replicate.
  std::function<void(Instant)> feed(const Primary& primary, Feed& feed, LogSender::Shared shared);
  void wake_clients();  // Of the node that led before.
  // The site that this node has followed leads still: its bridges are connected there.
  [[nodiscard]] bool holds_bridges() const { return sites_.drills(); }

  // ---- The end of this run of the node.
  void begin_stop();       // The clients are leaving.
  void release_address();  // They are gone, or have had time enough.
  [[nodiscard]] bool has_released() const { return controller_.has_released(); }  // The witness.
  void stop();

  // The two ends of the transport for commands that a standby forwards to its primary.
  [[nodiscard]] CommandForwarder& forwarder() { return forwarder_; }
  [[nodiscard]] ForwardedCommands& forwarded() { return forwarded_; }

  [[nodiscard]] PairRequests& requests() { return requests_; }  // Of operators.
  // Every kLookEvery, and when something may have changed.
  void look();
  [[nodiscard]] PairStatus status() const;
  [[nodiscard]] ClientRegistry& clients() { return links_.clients(); }
  [[nodiscard]] Position end() const { return links_.end(); }  // Of the log.
  // Whether this node is about to stop leading: its role is `demoting`.
  [[nodiscard]] bool steps_down() const;

  // ---- For its parts.
  [[nodiscard]] const Callbacks& callbacks() const { return callbacks_; }
  [[nodiscard]] PeerAbout& about() { return about_; }
  [[nodiscard]] BridgeReach& reach() { return reach_; }
  [[nodiscard]] OtherSites& sites() { return sites_; }
  [[nodiscard]] PairLinks& links() { return links_; }
  [[nodiscard]] PairSwitchover& switchover() { return switchover_; }
  // Schedules the controller's actions. Call it after each call that may have caused some.
  void act_later();
  // Ends this run of the node, so that the next one takes its new role.
  void restart(const std::string& why, bool aside = false);
  // Adds an event to the history of roles.
  void note_role(std::string from, std::string_view event, std::string to, std::string why);
  void log(const failover::LogLine& line);

 private:
  struct Wait {  // See failover::wait_reason().
    Instant since = Instant::never();
    bool logged = false;
  };

  Result<void> prepare();
  void prepare_wake();
  [[nodiscard]] failover::PairView see() const;
  void look_every();
  [[nodiscard]] std::string waits_for() const;
  void log_wait();
  void watch_blocker();
  [[nodiscard]] Readiness readiness() const;
  void follow_time(Milliseconds ahead);

  // Those of a switchover are in PairSwitchover.
  void execute(const failover::RoleChanged& order);
  void execute(const failover::BeginTerm& order);
  void execute(const failover::ApplyQuorumChange& order);
  void execute(const failover::Restart& order) { restart(order.why, order.aside); }
  void execute(const failover::RunFence&) { fence_.run(); }
  void execute(const failover::AskWitness& order);
  void execute(const failover::NearMiss& order);
  void execute(const failover::LogLine& line) { log(line); }

  const NodeParts node_;
  const Callbacks callbacks_;
  failover::PairController controller_;
  PeerAbout about_;
  BridgeReach reach_;
  CommandForwarder forwarder_;
  ForwardedCommands forwarded_;
  OtherSites sites_;
  PairLinks links_;
  NetworkProbes probes_;
  ListenerTrial listeners_;
  PairSwitchover switchover_;
  FenceCommand fence_;
  PairRequests requests_;
  std::unique_ptr<Witness> witness_;  // Null: there is none.
  std::optional<failover::VirtualIp> virtual_ip_;
  std::unique_ptr<failover::Tickler> tickler_;  // Null: idle clients are not woken,
  std::string no_wake_;                         // and why.
  Wait wait_;
  std::optional<KeepalivedWatch> keepalived_;  // Empty: keepalived does not move the address.
  failover::DebouncedBlocker blocker_;
  std::string logged_blocker_;  // The last reason of a blocked verdict in the log.
  asio::steady_timer look_timer_;
  bool acts_ = false;      // act_later() has been called.
  bool released_ = false;  // release_address() has been called.
};

}  // namespace tandemq
