#include "tests/sim/split.hpp"

#include "admin/diverged_orders.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "server/pair/lost_tail.hpp"
#include "storage/recovery/diverged.hpp"
#include "storage/recovery/set_aside.hpp"
#include "tests/sim/split_clients.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <system_error>
#include <utility>

namespace tandemq::sim {
namespace {

using ClientPhase = SplitClients::Phase;

constexpr Milliseconds kSplitHeals = 30s;  // A standby that was lost often is admitted late.
constexpr std::uint32_t kReplayFaultsMax = 3;
// A new primary that has served nobody may restart to compare its history with its peer's.
constexpr int kTermsToSettle = 2;

// The files are synced, which is fast only in memory.
std::string make_split_directory() {
  const std::filesystem::path base =
      is_missing("/dev/shm") ? std::filesystem::temp_directory_path() : "/dev/shm";
  std::string path = base / "tandemq_split_XXXXXX";
  ENSURE(mkdtemp(path.data()) != nullptr, "a temporary directory can be made");
  return path;
}

class Split {
 public:
  Split(PairStage& stage, SplitCoverage& coverage)
      : stage_(stage), coverage_(coverage), clients_(stage) {
    for (const NodeIndex index : {kA, kB}) require(make_private_directory(data_dir(index)));
    world().ends = [this](NodeIndex index) { clients_.on_node_ended(index); };
    world().started = [this](NodeIndex index) {
      if (node(index).file().role == NodeState::Role::primary)
        require(note_paired_end(data_dir(index), node(index).store(), node(index).end()));
    };
    world().goes_alone = [this](NodeIndex index) {
      require(note_alone(data_dir(index), node(index).file().term_seen,
                         node(index).feed().next_message_ids()));
    };
    world().loses_tail = [this](NodeIndex index, Lsn fork) { set_tail_aside_on(index, fork); };
    stage_.observe([this] { clients_.act(); });
  }
  ~Split() {
    stage_.observe(nullptr);
    world().ends = [](NodeIndex) {};
    world().started = world().goes_alone = nullptr;
    world().loses_tail = nullptr;
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  void play() {
    split();
    heal();
    collect(ClientPhase::collecting);
    check_count();
    // A late reader that returns before the replay gets a new session.
    if (stage_.once_in(4)) collect(ClientPhase::finishing);
    replay();
    collect(ClientPhase::finishing);
    stage_.check(clients_.undelivered() == 0, "each message is delivered after the replay");
    stage_.leads_in_the_end(primary());
  }

  // The primary's disk is slower than the standby's when both nodes fail.
  void play_blackout() {
    begin_traffic();
    require(
        note_following(data_dir(kB), node(kB).end().term, commit_report(world().plan.plan.config)));
    stage_.slow_disk(kA, 1ms + stage_.below(300ms));
    stage_.pass(stage_.below(500ms));
    for (const NodeIndex index : {kA, kB}) fail(index);
    stage_.slow_disk(kA, world().plan.plan.writer_lag);
    const NodeIndex first = stage_.once_in(4) ? kB : kA;
    stage_.start(first);
    stage_.pass(stage_.below(6'000ms));
    come_together();
    collect(ClientPhase::finishing);
    stage_.check(open_problem(kA).empty() && open_problem(kB).empty(), "no person is needed");
    stage_.check(clients_.undelivered() == 0, "each acknowledged message is delivered");
    stage_.leads_in_the_end(primary());
  }

 private:
  [[nodiscard]] PairWorld& world() const { return stage_.parts().world; }
  [[nodiscard]] PairNode& node(NodeIndex index) const { return stage_.parts().nodes[index]; }
  [[nodiscard]] NodeIndex primary() const { return stage_.leads(kA) ? kA : kB; }
  [[nodiscard]] bool has_failed() const { return !stage_.parts().checker.findings().empty(); }
  [[nodiscard]] std::string data_dir(NodeIndex index) const {
    return directory_ + "/" + PairWorld::name_of(index);
  }
  [[nodiscard]] DivergedData data(NodeIndex index) const {
    return {data_dir(index) + "/diverged", {}, page_size_};
  }
  [[nodiscard]] Json open_problem(NodeIndex index) const {
    return diverged_problems(data(index))["open"];
  }
  void require(const Result<void>& done) {
    if (!done) stage_.parts().checker.find(done.error().text);
  }

  // ---------------------------------------------------------------- the split

  void begin_traffic() {
    stage_.leads_within(kA, 5s);
    stage_.within(5s, "the standby may take over", [this] {
      return node(kB).controller().machine().role() == failover::Role::insync;
    });
    stage_.within(5s, "the readers subscribe",
                  [this] { return clients_.have_early_readers_subscribed(); });
    clients_.enter(ClientPhase::paired);
    stage_.pass(stage_.below(1'500ms));
  }

  void split() {
    begin_traffic();
    stage_.may_both_lead();
    stage_.cut_both();
    clients_.enter(ClientPhase::split);
    stage_.within(30s, "both nodes acknowledge", [this] {
      return clients_.has_acknowledged_alone(kA) && clients_.has_acknowledged_alone(kB);
    });
    for (std::uint32_t restarts = stage_.below(3); restarts > 0; --restarts) {
      stage_.pass(stage_.below(1'000ms));
      const NodeIndex index = stage_.below(2);
      fail(index);
      stage_.start(index);
      stage_.leads_within(index, 6s);
    }
    stage_.pass(stage_.below(2'000ms));
  }

  void heal() {
    const int terms = stage_.counts().leads;
    stage_.heal_paths();
    come_together();
    stage_.check(stage_.counts().leads <= terms + kTermsToSettle, "the lead does not flap");
  }

  void fail(NodeIndex index) {
    const bool was_paired = stage_.leads(index) && stage_.are_in_sync();
    stage_.once_in(2) ? stage_.crash(index) : stage_.lose_power(index);
    if (was_paired) paired_ends_[index] = node(index).stored();
  }

  // Starts the nodes that are down, and may interrupt a full sync.
  void come_together() {
    for (const NodeIndex index : {kA, kB})
      if (stage_.has_ended(index)) stage_.start(index);
    stage_.within(kSplitHeals, "the nodes meet", [this] {
      return stage_.are_in_sync() || node(kA).takes_snapshot() || node(kB).takes_snapshot();
    });
    for (const NodeIndex index : {kA, kB}) {
      if (!node(index).takes_snapshot() || stage_.once_in(2)) continue;
      fail(index);
      stage_.start(index);
    }
    stage_.in_sync_within(kSplitHeals);
  }

  // Does the work of LogReceiver. An empty directory stands for the full copy.
  void set_tail_aside_on(NodeIndex index, Lsn fork) {
    const PairNode& loser = node(index);
    const Position end = loser.end();
    if (fork >= end.lsn) return;
    if (loser.store().first_lsn() > fork + 1) {
      ++coverage_.trimmed_tails;
      require(make_private_directory(diverged_store_path(data(index).directory, end)));
      stage_.parts().checker.exported(index, end, fork + 1);
    }
    const auto path = set_tail_aside(data_dir(index), world().plan.plan.config,
                                     {fork, end, loser.standby().committed(),
                                      loser.file().term_seen, loser.state(), loser.store()});
    if (!path) return require(tl::unexpected(path.error()));
    if (world().witness != nullptr && index == kB) ++coverage_.standby_tails;
    if (end != paired_ends_[index]) return;
    ++coverage_.harmless_tails;
    stage_.check(read_note(*path).status == SetAsideNote::Status::unacknowledged,
                 "the tail of a primary with a standby in sync is no problem");
  }

  void collect(ClientPhase phase) {
    clients_.enter(phase);
    stage_.within(30s, "the readers have their subscriptions, and empty queues", [this] {
      return stage_.are_in_sync() && clients_.are_served_by(node(primary()).state());
    });
  }

  void check_count() {
    const NodeIndex loser = other(primary());
    const Json problem = open_problem(loser);
    stage_.check(!problem.empty() && open_problem(primary()).empty(), "the loser has a problem");
    const auto counted = problem.value("messages", std::ptrdiff_t{0});
    const auto undelivered = static_cast<std::ptrdiff_t>(clients_.undelivered());
    const auto possible = std::ranges::count_if(clients_.messages(), [loser](const auto& message) {
      return message.node == loser && !message.is_shared;
    });
    stage_.check(undelivered <= counted && counted <= possible,
                 fmt::format("the count of {} is from {} to {}", counted, undelivered, possible));
    coverage_.undelivered += clients_.undelivered();
  }

  // ---------------------------------------------------------------- the replay

  // Repeats the command on each node with a problem, as an operator would.
  void replay() {
    while (!has_failed()) {
      const NodeIndex owner = open_problem(kA).empty() ? kB : kA;
      if (open_problem(owner).empty()) return;
      const NodeIndex before = primary();
      const int terms = stage_.counts().leads;
      const int faults = faults_left_;
      const Result<Json> totals = execute_diverged_order(
          data(owner), Json{{"verb", "replay"}},
          [this, owner](const Json& arguments) { return deliver(owner, arguments); });
      if (faults == faults_left_) {
        stage_.check(totals && open_problem(owner).empty(), "a replay ends the problem");
      } else {
        stage_.pass(stage_.below(1'500ms));
        come_together();
      }
      stage_.check(stage_.counts().leads - terms <= kTermsToSettle * (faults - faults_left_),
                   "only a failure changes the lead");
      if (!totals) ++coverage_.interruptions;
      if (primary() != before) ++coverage_.failovers;
    }
  }

  // Executes `diverged deliver` on the primary, and waits for the commit. A node may fail then.
  Result<Json> deliver(NodeIndex owner, const Json& arguments) {
    check_page(get_payload(arguments, "payload").value());
    if (has_failed()) return failure("the run has failed");
    const NodeIndex index = primary();
    Primary& leader = node(index).primary();
    Step step(leader.broker().context(), world().now, leader.effects());
    const Result<Json> totals = prepare_delivery(arguments).value()(step);
    coverage_.restored_sessions += totals.value().value("sessions", 0U);
    const Lsn last = leader.position().lsn + (leader.effects().record.empty() ? 0 : 1);
    const bool fails = faults_left_ > 0 && stage_.are_in_sync() && stage_.once_in(3);
    if (fails && stage_.once_in(2)) world().net->delay(other(index), world().now + 100ms);
    node(index).finish_batch();
    if (fails) {
      --faults_left_;
      stage_.pass(stage_.below(40ms));
      const NodeIndex victim = stage_.below(2);
      fail(victim);
      if (victim == index || victim == owner) return failure("a node has failed");
    }
    stage_.within(10s, "a page is committed",
                  [&] { return stage_.leads(index) && node(index).feed().committed() >= last; });
    return totals;
  }

  void check_page(const std::string& page) {
    for (tandemq::Reader reader(page); reader.size() > 0;) {
      const Message message = read_replayed(reader).message;
      stage_.check(message.topic != SplitClients::kWillTopic, "no will is replayed");
      if (const auto index = parse_number<std::size_t>(message.payload))
        stage_.check(!clients_.messages().at(*index).is_shared,
                     "no message from before the split is replayed");
    }
  }

  PairStage& stage_;
  SplitCoverage& coverage_;
  SplitClients clients_;
  const std::string directory_ = make_split_directory();
  const std::size_t page_size_ = 1 + stage_.below(20);
  int faults_left_ = static_cast<int>(stage_.below(kReplayFaultsMax + 1));
  // The end of each node's log when it last failed as a primary with a standby in sync.
  std::array<Position, 2> paired_ends_{};
};

PairScenario scenario_for(std::uint64_t seed, std::function<void(PairStage&)> script) {
  const bool trims = seed / 2 % 2 == 1;
  PairScenario scenario;
  scenario.is_new = true;
  scenario.script = std::move(script);
  scenario.arrange = [trims](PairPlan& pair) {
    Config& config = pair.plan.config;
    pair.plan.roles.clear();
    config.replication.mode = ReplicationMode::flushed;
    config.limits.receive_maximum = config.limits.max_inflight = 8;
    config.store.log_keep_bytes = config.replication.log_keep_bytes = trims ? 500 : UINT32_MAX;
    list_nodes(pair);
  };
  return scenario;
}

}  // namespace

std::vector<std::string> run_split(std::uint64_t seed, SplitCoverage& coverage,
                                   std::ostream* trace) {
  const PairScenario scenario =
      scenario_for(seed, [&](PairStage& stage) { Split(stage, coverage).play(); });
  const Setting setting = seed % 2 == 1 ? Setting::gateway : Setting::heartbeat;
  return PairStage(scenario, setting, seed, PairFault::none, trace).play().findings;
}

std::vector<std::string> run_blackout(std::uint64_t seed, SplitCoverage& coverage) {
  const PairScenario scenario =
      scenario_for(seed, [&](PairStage& stage) { Split(stage, coverage).play_blackout(); });
  return PairStage(scenario, Setting::witness, seed).play().findings;
}

}  // namespace tandemq::sim
