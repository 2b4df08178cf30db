// PairController: decides which node of a pair leads: when this node follows, takes over, continues
// alone, takes a standby, hands the lead over and restarts. Its methods take events. next() returns
// the actions, in order. PairService (pair/pair_service) and the simulator (tests/sim/pair_node)
// carry the actions out and decide nothing.
//
// If something must be on the disk before an action, the controller writes it to node.state itself.
// rules.hpp has the table of roles. machine.hpp turns facts into events. WitnessRequests tracks the
// requests to the witness. Reads no clock and no socket. Pure; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/log_line.hpp"
#include "failover/machine.hpp"
#include "failover/peer_knowledge.hpp"
#include "failover/probes/gateway_record.hpp"
#include "failover/probes/heartbeat.hpp"
#include "failover/probes/reach.hpp"
#include "failover/witness/witness_requests.hpp"
#include "replication/feed.hpp"
#include "replication/node_file.hpp"
#include "replication/standby_status.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace tandemq::failover {

// What a node sees at one moment, without a judgement.
struct PairView {
  Instant now;
  const Feed* feed = nullptr;  // Null: this node does not lead.
  Position end;                // Of its log.
  bool has_link = false;       // To the standby; of a node that does not lead: to the primary.
  // ---- Of a node that does not lead.
  StandbyStatus standby;
  Instant input_at;  // When the link last had input from the primary, perhaps not processed yet.
  bool takes_snapshot = false;  // A full sync is under way.
  bool restored = false;        // Its data are from a backup, and the operator has not decided yet.
  std::string blocker;          // Why its listeners cannot be opened. Empty: they can be.
  bool lacked_address = false;  // The virtual IP did not come to this node when it led last.
  // ---- Of both.
  bool serves = false;                     // Its listeners are open.
  bool stops = false;                      // The process or this run of the node is about to end.
  const Heartbeat* heartbeat = nullptr;    // Null: no heartbeat.listen.
  const GatewayRecord* gateway = nullptr;  // Null: no failover.gateway.
  // See Facts.
  Instant carrier_gone_at = Instant::never();
  Instant address_gone_at = Instant::never();
  std::optional<bool> peer_has_address;  // The virtual IP. Empty: unknown.
  bool peer_lacks_gateway = false;       // Its last report said so.
  Disk disk = Disk::sound;
  // The disk has completed a write and a sync that began at this time or later.
  Instant disk_proved_at = Instant::never();
};

// ---- What the shell has to do.
struct RoleChanged {  // For the history and the virtual IP.
  Machine::Change change;
};
struct BeginTerm {       // Open the listeners, call begin_term(), lead, and call led().
  bool offered = false;  // The primary waits for the answer: see response_to_offer().
};
struct ApplyQuorumChange {};  // Of the Feed: see grants().
struct BeginHandover {        // hand_over(), then Feed::begin_switchover().
  std::string reach;
};
struct OfferLead {  // Feed::offer_lead()
  std::string reach;
};
struct AskForLead {};  // Of the standby: as if an operator had asked it to lead.
struct DeclineOffer {  // Call Standby::decline(), and give a waiting operator the reason.
  std::string why;
};
// Give only a waiting operator the reason. If the primary got a refusal, it would continue to lead.
struct OfferLapsed {
  std::string why;
};
struct Restart {  // Call end_run(), stop serving, and start another run of the node.
  std::string why;
  bool aside = false;
};
struct RunFence {};  // failover.fence_command, then fence_ended().
struct AskWitness {  // Then on_witness_response().
  WitnessProtocol::Request request;
};
struct NearMiss {  // See RoleCounts::near_misses.
  Milliseconds silence{};
};
struct ReportRules {};  // rules() has changed: send it to the peer.
using PairAction = std::variant<RoleChanged, BeginTerm, ApplyQuorumChange, BeginHandover, OfferLead,
                                AskForLead, DeclineOffer, OfferLapsed, Restart, RunFence,
                                AskWitness, NearMiss, ReportRules, LogLine>;

// The reason in the offer of a primary whose disk is stalled or damaged.
inline constexpr std::string_view kDiskFailed = "disk failed";

// Writes down that this node leads in that term, alone.
Result<void> record_lead(NodeFile& file, Term term);
// Writes down that the store has reported damage, so that a restart does not cancel the refill.
Result<void> record_damage(NodeFile& file);

class PairController {
 public:
  struct Config {
    Settings settings;
    WitnessMember us;  // This run of the node.
    ReplicationMode mode{};
    std::uint64_t term_number = 0;  // See term_number_of().
  };
  static constexpr Milliseconds kPollInterval = 25ms;

  PairController(Config config, NodeFile& file, std::function<PairView()> get_view);
  virtual ~PairController() = default;
  PairController(const PairController&) = delete;
  PairController& operator=(const PairController&) = delete;

  // The next action. After each call of a method below, call next() until it returns nothing. Do
  // not call it from within a callback: the action may destroy the object that made the callback.
  std::optional<PairAction> next();

  // Every kPollInterval, and when something may have changed.
  void poll();

  // ---- The peer.
  // Whether this node may connect to its peer now. A node that is about to lead must not say that
  // it does not: the peer would lead as well.
  [[nodiscard]] bool may_dial() const { return machine_.role() != Role::promoting; }
  // What this node says of itself on a connection that it has opened to `node`.
  Hello make_hello(const std::string& node);
  // The peer's first answer to that.
  void on_response(const Welcome& welcome);
  void on_response(const Refused& refused);
  // `node` has connected to this one. Returns the answer, or nothing: it is a standby to be fed.
  std::optional<Refused> on_hello(const std::string& node, const Hello& hello);
  void on_unreachable(bool refused);  // `refused`: no process listens there.
  // A newer term has begun.
  void on_superseded(const std::string& why);

  // ---- The failover rules. Each node reports its own first on each link; see add_rules().
  [[nodiscard]] NodeRules rules() const;
  void on_peer_rules(const Readiness& readiness);  // Of the peer.
  // A standby stops using the witness as if witness.etcd were not set, and so will its primary.
  // A node without witness.etcd notes that it must not wait for a record when it gets the setting.
  Result<void> leave_witness();

  // ---- The second path.
  [[nodiscard]] Beat own_beat() const;
  // Whether the primary asks this node, over the second path, to write down that it is outdated. If
  // so, call Standby::outdated(). When outdated() has written it, call Heartbeat::note().
  [[nodiscard]] bool must_record_outdated() const;

  // ---- What a standby has to write down, before it answers. An error: it cannot be written.
  Result<void> record_following(Term term);
  Result<void> record_outdated();
  Result<void> record_in_sync();

  // ---- Called by a primary with each batch. True: the change is in node.state, so the caller
  // confirms it to the Feed. An error: node.state cannot be written, and acknowledgements wait.
  Result<bool> record_quorum_change(QuorumChange change);

  // ---- BeginTerm.
  // Chooses the term and writes it down, when this node follows no more.
  Result<Term> begin_term();
  void on_term_begun(const Result<void>& done);
  // The answer to the primary that has offered the lead. `seen`: the highest term before
  // begin_term(). Nothing: send no answer; the primary restarts and asks then.
  [[nodiscard]] std::optional<HandOver> response_to_offer(Term seen, const Result<void>& led) const;

  // ---- A planned switchover.
  // Whether the standby may be asked to lead now; the error says why not. `reach`: empty if an
  // operator wants it; a name_of(Reach) if clients do not reach this node; kDiskFailed.
  Result<void> hand_over(std::string reach);
  void on_handover_failed();  // See Switchover::take_failure().
  // The primary offers the lead; `reach` as above. The caller then probes the disk: this node
  // accepts only when PairView::disk_proved_at is not older than the offer.
  void on_offer(const std::string& reach);

  // ---- The operator.
  [[nodiscard]] PromotionBlocker promotion_blocker() const;  // To promote() without force.
  // Leads without asking promotion_blocker(): at once, or, if there is a witness, when it agrees.
  // If the witness refuses, refusal() says why. `forced`: acknowledged messages may be missing
  // here.
  Result<void> promote(bool forced);
  [[nodiscard]] const std::string& refusal() const { return refusal_; }
  // Stops leading: at once, or with `handing` when the switchover that has begun is over.
  Result<void> demote(bool handing);
  Result<void> discard_restored();
  // Runs the fence command against the other node without asking the rules. The error says why not.
  Result<void> fence();
  // If the witness has no record, writes the first one, which lets this node lead.
  Result<void> establish();

  // ---- What was asked for.
  void on_fence_ended(bool succeeded, const std::string& how);
  void on_witness_response(const WitnessOutcome& outcome);

  // ---- The end of this run of the node.
  // For Restart: writes to node.state what the next run needs. False: this run has ended already.
  bool end_run(bool aside);
  // Repeats the write of end_run(), which may have failed.
  void write_last_role();
  // Called while clients are being disconnected: gives up the lead at the witness, so that the
  // standby can claim at once. has_released(): the witness has answered, which may never happen.
  void release();
  [[nodiscard]] bool has_released() const { return witness_.has_released(); }

  // ---- What there is to see.
  [[nodiscard]] const Machine& machine() const { return machine_; }
  [[nodiscard]] const Settings& settings() const { return machine_.settings(); }
  [[nodiscard]] const PeerKnowledge& peer() const { return peer_; }
  // Null: no witness.etcd.
  [[nodiscard]] const WitnessProtocol* witness() const {
    return has_witness() ? &witness_.protocol() : nullptr;
  }
  // Virtual for the simulator, which removes rules to see that it notices.
  [[nodiscard]] virtual Facts facts() const;

 protected:
  void on_event(Event event);

 private:
  using Purpose = WitnessRequests::Purpose;
  // What the policy asks for.
  struct Proof {
    std::uint64_t number = 0;  // An answer to an older one means nothing.
    bool under_way = false;
  };
  struct Fence {
    bool runs = false;
    std::optional<std::uint64_t> proof;  // For this one. Empty: for the operator.
    std::optional<std::uint64_t> next;
    Instant again_at;
  };
  // Of the lead, because clients do not reach this node or its disk has failed.
  struct Offer {
    Instant again_at;  // The earliest next offer, unless the reach or the disk gets worse.
    Milliseconds pause{};
    Reach reach{};
    Disk disk{};
  };
  // An offer of the primary that waits for the probe of this node's disk.
  struct ReceivedOffer {
    std::string reach;
    Position end;  // Of the log.
    Instant at;
  };

  [[nodiscard]] Eligibility eligibility(const PairView& view) const;
  void add_feed(const PairView& view, Facts& facts) const;
  void add_paths(const PairView& view, Facts& facts) const;
  [[nodiscard]] Instant now() const { return get_view_().now; }
  [[nodiscard]] WitnessMember standby() const;
  [[nodiscard]] Term highest_term() const;  // That this node knows of.
  [[nodiscard]] Term new_term() const;      // That this node would begin now.
  void log(Severity severity, std::string text);
  Action transition(Event event);
  void execute(Action action);
  void permit(QuorumChange change);
  void watch_silence();
  void offer_if_better();
  void offer_when_drained();
  void ask_for_lead();
  [[nodiscard]] std::string reason_to_decline(const std::string& reach) const;
  void decide_on_offer();
  void accept_offer();

  void prove();
  void fence_to_prove(std::uint64_t proof);
  void run_fence(std::optional<std::uint64_t> proof);
  void on_proof(std::uint64_t proof, bool holds, const std::string& how);

  [[nodiscard]] bool has_witness() const { return config_.settings.witness; }  // Perhaps suspended.
  [[nodiscard]] bool uses_witness() const { return settings().witness; }
  void ask_witness();
  void on_witness_decision(const WitnessRequests::Decision& decision);

  // pair_controller_rules.cpp
  void follow_peer_rules();
  Result<void> set_suspended(bool suspended);

  const Config config_;
  NodeFile& file_;
  const std::function<PairView()> get_view_;
  Machine machine_;
  WitnessRequests witness_;
  PeerKnowledge peer_;
  std::deque<PairAction> actions_;
  Proof proof_;
  Fence fence_;
  Offer offer_;
  std::optional<ReceivedOffer> received_offer_;
  Instant disk_steady_at_;  // The earliest time to trust this node's disk after a stall.
  // Of a standby where keepalived did not run and now does. Never: it does not run.
  Instant keepalived_since_ = Instant::never();
  bool lacked_keepalived_ = false;
  QuorumChange permitted_ = QuorumChange::none;
  std::string refusal_;           // See refusal().
  std::string reach_;             // Of the last hand_over().
  Instant contact_at_;            // Facts::heard_at at the last look.
  Instant paused_until_;          // The end of the last pause with a standby in sync. Zero: none.
  Term promoted_above_;           // highest_term() when this node decided to lead.
  bool followed_ = false;         // Standing::follows at the last look.
  bool forced_ = false;           // The last promote() was forced.
  bool demotes_ = false;          // This node stops leading even if the switchover fails.
  bool ends_as_standby_ = false;  // The role that end_run() has chosen for node.state.
  bool left_witness_ = false;
  bool polling_ = false;
  bool ended_ = false;
};

}  // namespace tandemq::failover
