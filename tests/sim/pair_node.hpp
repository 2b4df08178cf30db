// PairNode: one node of two in the simulator: the real PairController, Primary and Standby over a
// MemoryStore, wires that are slow, and threads that take their time. It carries actions out as
// server/pair/pair_service does, and decides nothing. The store, node.state and a full sync in
// progress survive the process. Owned by one PairSimulation.
#pragma once

#include "base/time.hpp"
#include "failover/probes/gateway_record.hpp"
#include "failover/probes/heartbeat.hpp"
#include "failover/verdict.hpp"
#include "replication/feed.hpp"
#include "replication/feed_source.hpp"
#include "replication/log_rescue.hpp"
#include "replication/node_file.hpp"
#include "replication/snapshot.hpp"
#include "server/core/primary.hpp"
#include "server/core/standby.hpp"
#include "storage/recovery/recover.hpp"
#include "tests/sim/damaged_log.hpp"
#include "tests/sim/faulty_controller.hpp"
#include "tests/sim/faulty_disk.hpp"
#include "tests/sim/front.hpp"
#include "tests/sim/pair_checker.hpp"
#include "tests/sim/pair_plan.hpp"
#include "tests/sim/peer_net.hpp"
#include "tests/sim/slow_reader.hpp"
#include "tests/sim/slow_writer.hpp"
#include "tests/unit/failover/witness/memory_witness.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <variant>

namespace tandemq::sim {

class BeatNet;

// The state shared by the nodes of one run.
struct PairWorld {
  SeededRandom& random;
  const PairPlan& plan;
  PairFault fault = PairFault::none;
  PairChecker& checker;
  PeerNet* net = nullptr;
  MemoryWitness* witness = nullptr;  // Null: there is none.
  std::ostream* story = nullptr;
  std::shared_ptr<const Access> access = nullptr;
  Instant now{1'700'000'000'000};
  // The nodes that have every acknowledged record, as a witness would list them (I4 and I5).
  std::set<NodeIndex> insync = {};
  // Callbacks for when a node's process is about to end, and when a node starts to lead.
  std::function<void(NodeIndex)> ends = nullptr;
  std::function<void(NodeIndex)> led = nullptr;
  // Callbacks for when a node has started, goes on alone, and gives up its log after `fork`.
  std::function<void(NodeIndex)> started = nullptr;
  std::function<void(NodeIndex)> goes_alone = nullptr;
  std::function<void(NodeIndex, Lsn fork)> loses_tail = nullptr;
  // The actual position of a node's log.
  std::function<Durable(NodeIndex)> disk_of = nullptr;
  // Switches a node off.
  std::function<void(NodeIndex)> fence = nullptr;
  std::function<bool(NodeIndex)> runs = nullptr;
  BeatNet* beats = nullptr;
  static std::string name_of(NodeIndex node) { return node == 0 ? "a" : "b"; }
  // Until then no gateway answers this node.
  std::array<Instant, 2> off_until = {};
  bool disks_fail = true;  // As the plan says.
  std::array<bool, 2> disk_low = {};
  std::array<bool, 2> has_clients = {true, true};  // Clients can open connections to the node.
  bool low_disks_replicate = false;                // See DiskGuard::is_too_low_to_replicate().
  std::uint32_t ping_lost_once_in = 0;             // Applies to the gateway; 0: never.
  // Another process has the port of its listener.
  std::array<bool, 2> port_taken = {};
  // The time at which each node's client interface lost its carrier; never while it has one.
  std::array<Instant, 2> carrier_gone_at = {Instant::never(), Instant::never()};
};

class PairNode {
 public:
  PairNode(NodeIndex index, PairWorld& world);

  // ---- The process.
  void start();
  void crash();
  void lose_power();
  void lose_data();  // Only if it does not run.
  // Only if it does not run: its tables become unreadable, and perhaps its log.
  void damage_store(bool log_too);
  void damage_log(SeededRandom& random);  // The same for one fault in the files of its log.
  struct DiskImage {
    std::unique_ptr<MemoryStore> store;
    NodeState file;
  };
  [[nodiscard]] DiskImage take_disk_image();
  void revert_disk(DiskImage image);  // Only if it does not run.
  void set_read_fault(ReadFault fault);
  void find_damage();  // As the scrub does.
  [[nodiscard]] bool is_sound() const;
  [[nodiscard]] bool runs() const { return life_ != nullptr; }
  [[nodiscard]] Instant next_due() const;
  void act();  // Handles one due event.
  // Suspends the process, as SIGSTOP does, or resumes it.
  void set_hanging(bool hangs) { hangs_ = hangs; }
  [[nodiscard]] bool hangs() const { return hangs_; }
  void set_disk_lag(Milliseconds time);
  // A frozen disk completes no write, until it is thawed or the process is killed.
  void set_disk_frozen(bool frozen);
  [[nodiscard]] bool disk_is_frozen() const { return !frozen_at_.is_never(); }

  // ---- The operator.
  [[nodiscard]] bool leads() const { return life_ && life_->primary; }
  // Returns whether the node leads and is neither stopping nor suspended.
  [[nodiscard]] bool serves() const { return leads() && life_->again_at.is_never() && !hangs_; }
  [[nodiscard]] bool follows() const;
  [[nodiscard]] bool is_about_to_lead() const;
  // Returns whether the node has led and knows that its peer has more records.
  [[nodiscard]] bool stands_back() const;
  [[nodiscard]] bool may_lead() const;
  void promote(bool forced);  // Only if it follows.
  void demote();
  void switch_over();  // Only if it serves.
  void repair_witness();
  void set_rules(const failover::Settings& rules) { rules_ = rules; }  // For its next start.
  [[nodiscard]] bool leave_witness();
  [[nodiscard]] const failover::PairController& controller() const { return *life_->controller; }

  // ---- The clients.
  Front& front() { return life_->front; }
  Primary& primary() { return *life_->primary; }
  void finish_batch();
  // Publishers are slowed down.
  [[nodiscard]] bool holds_back() const {
    return life_->feed->is_lagging() || life_->feed->switchover().is_under_way();
  }

  // ---- The network.
  PeerNet::Handlers handlers();
  void take_beat(const std::string& bytes);

  // ---- For the checkers.
  [[nodiscard]] const NodeState& file() const { return file_; }
  [[nodiscard]] const MemoryStore& store() const { return *store_; }
  [[nodiscard]] const State& state() const { return life_->state; }
  [[nodiscard]] const Feed& feed() const { return *life_->feed; }
  [[nodiscard]] const Standby& standby() const { return *life_->standby; }
  [[nodiscard]] bool takes_snapshot() const { return life_ && life_->snapshot.has_value(); }
  // Returns whether the fence command is under way, and may still end the other node.
  [[nodiscard]] bool fences() const { return life_ && !life_->fence_at.is_never(); }
  // Tells whether a primary has no work in progress.
  [[nodiscard]] bool is_idle() const;
  [[nodiscard]] Position end() const;  // Returns the end of the running node's log.
  [[nodiscard]] Position stored() const;
  [[nodiscard]] Lsn stored_lsn() const;  // Returns the LSN of stored() without reading a record.
  [[nodiscard]] Position kept() const;   // Returns the log's end, now or after a restart.
  [[nodiscard]] const Durable& disk() const { return disk_; }
  [[nodiscard]] std::string shown() const;
  [[nodiscard]] int snapshots() const { return snapshots_; }

 private:
  using SnapshotWork = std::variant<SnapshotBegin, SnapshotRows, SnapshotEnd>;
  template <class T>
  struct Due {
    T what;
    Instant at;
  };
  struct Snapshot {
    SnapshotBegin begin;
    SnapshotProgress progress;
  };
  // One question to the witness is on its way there, or back.
  struct Question {
    std::unique_ptr<Witness> way;
    Instant at = Instant::never();  // The time at which the request or response arrives.
    bool arrived = false;
    bool lost = false;  // The message arrives later, or never.
  };
  // The state that is lost when the process ends.
  struct Life {
    State state;
    Position position;
    Lsn tables_at = 0;
    std::uint64_t incarnation = 0;
    std::optional<SlowWriter> writer;
    std::unique_ptr<Standby> standby;
    std::unique_ptr<Primary> primary;
    std::unique_ptr<Feed> feed;
    std::optional<FaultyDisk> disk;  // For the source and the reader.
    std::optional<FeedSource> source;
    std::deque<Due<FeedRequest>> questions;
    std::optional<SlowReader> reader;
    Front front;
    WireId link = 0;  // To the primary, or to the standby.
    WireId call = 0;  // The connection on which a primary has called.
    Instant dial_at;
    WireId reported_on = 0;  // The link on which the peer has got the current Readiness.
    failover::DebouncedBlocker blocker;
    bool stopped = false;  // The node has stopped following.
    bool flushing = false;
    bool alone = true;  // A primary, when its last batch ended.
    std::optional<NodeFile> file;
    std::unique_ptr<FaultyController> controller;
    bool forced = false;   // The operator's promote that is under way.
    bool refuted = false;  // The controller knows that a newer term has begun.
    Instant look_at;
    Instant act_at = Instant::never();    // There may be something to carry out.
    Instant fence_at = Instant::never();  // The time at which the fence command ends.
    bool fence_failed = false;            // The last one.
    Question question;
    Switchover::Phase moved{};  // The phase at the last check.
    std::optional<Snapshot> snapshot;
    std::optional<SnapshotTarget> target;
    std::deque<Due<SnapshotWork>> snapshot_work;
    std::optional<Heartbeat> heartbeat;  // The heartbeat on the second path.
    Beat said;
    Instant beat_at = Instant::never();
    std::optional<GatewayRecord> gateway;
    std::uint64_t pings = 0;  // The number of pings sent to the gateway.
    Instant ask_at = Instant::never();
    Instant again_at = Instant::never();  // The time of the next restart.
  };

  void tell(const std::string& what) const;
  Result<void> write(const NodeState& next);
  bool require(const Result<void>& written);
  void place_snapshot();
  void end_life(bool power);
  void run_writer();
  [[nodiscard]] const MemoryStore& next_store() const;  // The store after a restart.
  void note_disk();
  [[nodiscard]] bool is_frozen_for(Milliseconds time) const;

  // pair_damage.cpp
  void replace_store(LogRescue::Log readable);
  void drop_unreadable();

  // pair_leading.cpp
  Result<void> lead();
  void lead_writer();
  void fulfil();
  void watch_move();
  void commit();
  void release(const Committed& levels, bool alone, bool was_alone);
  void replicate();
  void take_call(WireId wire, Hello&& hello);
  void take_standby(WireId wire, Hello&& hello);
  void answer_question();
  void on_call_answered(const Frame& frame);
  void drop_link();

  // pair_actions.cpp: what the controller sees and wants.
  [[nodiscard]] failover::PairView see() const;
  void make_controller();
  void look();
  void act_soon();
  void execute_all();
  void execute(const failover::RoleChanged&) {}
  void execute(const failover::BeginTerm& order);
  void execute(const failover::ApplyQuorumChange&);
  void execute(const failover::BeginHandover& order);
  void execute(const failover::OfferLead& order);
  void execute(const failover::DeclineOffer& order);
  void execute(const failover::AskForLead& order);
  void execute(const failover::OfferLapsed& order) { tell("does not lead: " + order.why); }
  void execute(const failover::Restart& order) { restart(order.why, order.aside); }
  void execute(const failover::RunFence&);
  void execute(const failover::AskWitness& order);
  void execute(const failover::NearMiss&) {}
  void execute(const failover::ReportRules&) { life_->reported_on = 0; }
  void execute(const LogLine& order) { tell(order.text); }
  void restart(const std::string& why, bool aside = false);
  bool hand_over(const std::string& reach);
  void end_fence();
  void carry_question();
  [[nodiscard]] std::string boot() const { return "boot " + std::to_string(boots_); }

  // pair_paths.cpp
  void open_paths();
  void ask_gateway();
  void send_beat();
  void tell_news();
  void report();
  void take_report(const Readiness& readiness);

  // pair_following.cpp
  void greet(WireId wire, Hello&& hello);
  void drain();
  void obey(StandbyAction&& demand);
  void cut_tail(Lsn lsn);
  void start_snapshot(const SnapshotBegin& begin);
  void work_on_snapshot();
  void open_snapshot(const SnapshotBegin& begin);
  void installed(const Position& at);
  void snapshot_failed(const std::string& why);
  void stop_following();
  bool outdate();

  // pair_tamper.cpp: the deliberate faults.
  [[nodiscard]] bool leaves_silently() const {
    return has(PairFault::leaves_silently) && world_.disk_low[index_] && life_->standby->in_sync();
  }
  void apply_twice(const Record& record);
  void tamper(Frame& frame);
  void tamper_answer(FeedResponse& answer);
  void tamper_snapshot(FeedResponse& answer);
  static void tamper_record(Record& record);

  void on_frame(WireId wire, Frame&& frame);
  void on_closed(WireId wire);
  void on_dialled(WireId wire);
  [[nodiscard]] bool wants_to_dial() const;
  [[nodiscard]] bool has(PairFault fault) const { return world_.fault == fault; }
  [[nodiscard]] std::uint64_t number() const { return term_number_of(file_.node); }

  const NodeIndex index_;
  PairWorld& world_;
  const Config& config_;
  failover::Settings rules_;
  std::unique_ptr<MemoryStore> store_;
  std::unique_ptr<MemoryStore> snapshot_store_;
  std::unique_ptr<MemoryStore> damaged_store_;
  std::optional<DamagedLog> damaged_log_;
  ReadFault read_fault_ = ReadFault::none;
  std::optional<LogRescue> rescue_;  // Reads the records that the damage has left.
  Position damaged_at_;              // The end of the log for which the damaged node answers.
  NodeState file_;                   // node.state, as it is on the disk.
  std::unique_ptr<Life> life_;
  bool hangs_ = false;
  Instant frozen_at_ = Instant::never();
  Milliseconds disk_lag_;  // The maximum delay between two writer steps.
  Durable disk_;           // Everything its log ever held; a valid answer may arrive after a loss.
  int snapshots_ = 0;
  int boots_ = 0;               // The number of machine boots.
  SnapshotEnd wrong_snapshot_;  // The SnapshotEnd that a wrong snapshot must carry.
};

}  // namespace tandemq::sim
