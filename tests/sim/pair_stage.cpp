#include "tests/sim/pair_stage.hpp"

#include "storage/state/session.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace tandemq::sim {
namespace {

constexpr std::array<std::string_view, 5> kSettings = {"witness", "heartbeat", "gateway", "fence",
                                                       "manual"};
constexpr std::array kPolicies = {FailoverPolicy::heartbeat, FailoverPolicy::heartbeat,
                                  FailoverPolicy::gateway, FailoverPolicy::fence,
                                  FailoverPolicy::manual};
constexpr Milliseconds kLongTime = 1h;
constexpr Milliseconds kTogetherTime = 30s;  // A standby that is often lost is admitted late.
// Only the random runs lose witness messages, because a loss may end a term.
constexpr std::uint32_t kWitnessLostOnceIn = UINT32_MAX;

PairPlan plan_under(Setting setting, const PairScenario& scenario, SeededRandom& random) {
  PairPlan pair;
  pair.plan = plan_for(random);
  // A publisher, somebody with habits, and one who gets everything: few, so that a play is short.
  std::vector<Role>& roles = pair.plan.roles;
  const auto subscribes = [](const Role& role) { return !role.publishes; };
  roles = {roles.front(), *std::find_if(roles.begin(), roles.end(), subscribes), Role{}};
  roles.back().id = "steady";
  roles.back().number = 2;
  roles.back().expiry_s = kNeverExpires;
  roles.back().filters = {"#"};
  pair.plan.step_max = 100ms;
  pair.plan.writer_lag = 1ms + random.below(5ms);
  pair.wire_lag = 1ms + random.below(10ms);
  pair.restart_steps = 1;
  pair.second_path = pair.reports = true;
  pair.fence_fails_again = false;
  pair.witness_lost_once_in = kWitnessLostOnceIn;
  pair.witness = setting == Setting::witness;
  Config& config = pair.plan.config;
  config.replication.peer = "the other one";
  config.replication.mode = random.once_in(2) ? ReplicationMode::written : ReplicationMode::flushed;
  config.failover.policy = kPolicies[static_cast<std::size_t>(setting)];
  if (setting == Setting::gateway) config.failover.gateways = {"the router"};
  if (pair.witness) config.witness.etcd = {"in memory"};
  if (scenario.arrange != nullptr) scenario.arrange(pair);
  return pair;
}

std::string named(NodeIndex node) {
  return node == kA ? "node a" : "node b";
}

}  // namespace

std::string_view name_of(Setting setting) {
  return kSettings[static_cast<std::size_t>(setting)];
}

PairStage::PairStage(const PairScenario& scenario, Setting setting, std::uint64_t seed,
                     PairFault fault, std::ostream* story)
    : scenario_(scenario),
      setting_(setting),
      story_(story),
      simulation_(seed, fault, story,
                  [this](SeededRandom& random, SeededRandom&) {
                    return plan_under(setting_, scenario_, random);
                  }),
      parts_(simulation_.parts()) {
  simulation_.watch([this] { return watch(); });
}

PairOutcome PairStage::play() {
  set_out();
  if (!simulation_.found()) scenario_.script(*this);
  if (!simulation_.found()) come_together();
  PairOutcome outcome = simulation_.end();
  if (!outcome.findings.empty()) return outcome;
  check(leads(last_), named(last_) + " leads in the end");
  const std::size_t lost = parts_.checker.lost(parts_.nodes[last_].end());
  if (both_led_ || counts().losses == 0)
    check(lost == 0, "of what was let out nothing is lost that is not exported");
  outcome.findings = parts_.checker.findings();
  return outcome;
}

void PairStage::tell(const std::string& what) const {
  if (story_ != nullptr) *story_ << parts_.world.now.ms << " -- " << what << '\n';
}

void PairStage::set_out() {
  simulation_.begin();
  parts_.net.heal(parts_.world.now);  // No bit flips by itself.
  if (scenario_.is_new) return;
  pass(50ms);
  if (!is(Setting::witness) && !parts_.world.plan.starts_itself()) promote(kA);
  leads_within(kA, 2s);
  in_sync_within(5s);
  acknowledges_within(3s);
  pass(50ms + below(400ms));
}

void PairStage::come_together() {
  tell("all is well again");
  heal();
  for (const NodeIndex node : {kA, kB}) {
    slow_disk(node, parts_.world.plan.plan.writer_lag);
    thaw_disk(node);
    if (parts_.nodes[node].hangs()) go_on(node);
    if (has_ended(node)) start(node);
  }
  in_sync_within(kTogetherTime);
}

bool PairStage::watch() {
  if (observer_) observer_();
  if (!both_lead()) {
    both_since_ = Instant::never();
  } else if (both_may_lead_) {
    if (!std::exchange(both_led_, true)) parts_.checker.permit_loss("both lead");
  } else {
    both_since_ = std::min(both_since_, parts_.world.now);
    if (parts_.world.now - both_since_ >= overlap_max_)
      parts_.checker.find("two nodes serve at once");
  }
  for (const Ban& ban : bans_)
    if (ban.condition()) parts_.checker.find(ban.what);
  return simulation_.found() || (goal_ && goal_());
}

// ---------------------------------------------------------------- what fails

void PairStage::crash(NodeIndex node) {
  simulation_.fail(node, false);
}

void PairStage::lose_power(NodeIndex node) {
  parts_.net.set_dark(node, true);
  simulation_.fail(node, true);
}

void PairStage::start(NodeIndex node) {
  parts_.net.set_dark(node, false);
  parts_.nodes[node].start();
}

void PairStage::pause(NodeIndex node) {
  tell(named(node) + " hangs");
  parts_.nodes[node].set_hanging(true);
  parts_.net.set_frozen(node, true);
  parts_.beats.set_frozen(node, true);
}

void PairStage::hang(NodeIndex node) {
  pause(node);
  simulation_.lose_clients(node);
}

void PairStage::go_on(NodeIndex node) {
  tell(named(node) + " goes on");
  parts_.nodes[node].set_hanging(false);
  parts_.net.set_frozen(node, false);
  parts_.beats.set_frozen(node, false);
}

void PairStage::end_connections() {
  tell("the connections are cut");
  parts_.net.cut(parts_.world.now);
}

void PairStage::cut_link() {
  tell("the link is cut");
  for (const NodeIndex node : {kA, kB}) parts_.net.stall(node, parts_.world.now + kLongTime);
}

void PairStage::cut_beats() {
  tell("the second path is cut");
  for (const NodeIndex node : {kA, kB}) parts_.beats.cut(node, parts_.world.now + kLongTime);
}

void PairStage::cut_towards(NodeIndex node, bool beats_too) {
  tell(std::string(beats_too ? "both paths are" : "the link is") + " cut towards " + named(node));
  parts_.net.stall(node, parts_.world.now + kLongTime);
  if (beats_too) parts_.beats.cut(node, parts_.world.now + kLongTime);
}

void PairStage::cut_witness(NodeIndex node) {
  tell("the witness is out of reach of " + named(node));
  parts_.witness.set_reachable(node == kA ? "a" : "b", false);
}

void PairStage::stall_witness(bool stalls) {
  tell(stalls ? "the witness stalls" : "the witness works");
  parts_.witness.set_stalled(stalls);
}

void PairStage::cut_gateways(NodeIndex node) {
  tell("no gateway answers " + named(node));
  parts_.world.off_until[node] = parts_.world.now + kLongTime;
}

void PairStage::cut_clients(NodeIndex node) {
  tell("clients do not reach " + named(node));
  parts_.world.carrier_gone_at[node] = parts_.world.now;
}

void PairStage::take_port(NodeIndex node, bool taken) {
  tell("the port of " + named(node) + (taken ? " is taken" : " is free"));
  parts_.world.port_taken[node] = taken;
}

void PairStage::cut_off(NodeIndex node) {
  cut_both();
  cut_witness(node);
  cut_gateways(node);
}

void PairStage::heal_paths() {
  const Instant now = parts_.world.now;
  tell("the paths between the nodes are whole");
  parts_.net.heal(now);
  parts_.net.set_longest(SIZE_MAX);
  close_link(false);
  parts_.beats.heal(now);
  parts_.world.off_until = {now, now};
  parts_.world.port_taken = {};
  parts_.world.carrier_gone_at = {Instant::never(), Instant::never()};
}

void PairStage::heal() {
  heal_paths();
  parts_.witness.set_stalled(false);
  for (const char* node : {"a", "b"}) parts_.witness.set_reachable(node, true);
}

void PairStage::promote(NodeIndex node, bool forced) {
  if (simulation_.found()) return;
  tell(std::string("promote ") + named(node) + (forced ? " by force" : ""));
  check(parts_.nodes[node].follows(), named(node) + " can be promoted");
  if (!simulation_.found()) parts_.nodes[node].promote(forced);
}

void PairStage::switch_over() {
  if (!simulation_.found()) parts_.nodes[kA].switch_over();
}

void PairStage::repair_witness() {
  if (!simulation_.found()) parts_.nodes[kA].repair_witness();
}

// ---------------------------------------------------------------- what is promised

void PairStage::check(bool holds, const std::string& what) {
  if (!holds && !simulation_.found()) parts_.checker.find("it does not hold that " + what);
}

void PairStage::pass(Milliseconds time) {
  simulation_.pass(parts_.world.now + time);
}

void PairStage::within(Milliseconds time, const std::string& what, const Condition& condition) {
  if (simulation_.found()) return;
  const Instant from = parts_.world.now;
  goal_ = condition;
  pass(time);
  goal_ = nullptr;
  if (simulation_.found()) return;
  if (!condition())
    return parts_.checker.find("not within " + std::to_string(time.count()) + " ms: " + what);
  tell("after " + std::to_string((parts_.world.now - from).count()) + " ms: " + what);
}

void PairStage::throughout(Milliseconds time, const std::string& what, const Condition& condition) {
  if (simulation_.found()) return;
  goal_ = [&condition] { return !condition(); };
  pass(time);
  goal_ = nullptr;
  check(simulation_.found() || condition(), what);
}

void PairStage::leads_within(NodeIndex node, Milliseconds time) {
  within(time, named(node) + " leads", [&] { return leads(node); });
}

void PairStage::one_leads_within(Milliseconds time) {
  within(time, "one of them leads", [&] { return leads(kA) || leads(kB); });
  leads_in_the_end(leads(kA) ? kA : kB);
}

void PairStage::keeps_leading(NodeIndex node, Milliseconds time) {
  throughout(time, named(node) + " goes on leading", [&] { return leads(node); });
}

void PairStage::nobody_leads_for(Milliseconds time) {
  throughout(time, "nobody leads", [&] { return !leads(kA) && !leads(kB); });
}

void PairStage::acknowledges_within(Milliseconds time) {
  const Position before = parts_.checker.last_released();
  within(time, "something new is acknowledged",
         [&] { return parts_.checker.last_released() != before; });
}

void PairStage::in_sync_within(Milliseconds time) {
  within(time, "both are in sync", [&] { return are_in_sync(); });
}

void PairStage::never(std::string what, Condition condition) {
  bans_.push_back({std::move(what), std::move(condition)});
}

void PairStage::never_leads(NodeIndex node) {
  never(named(node) + " leads", [this, node] { return leads(node); });
}

bool PairStage::leads(NodeIndex node) const {
  const PairNode& pair_node = parts_.nodes[node];
  return pair_node.serves() && !pair_node.feed().switchover().has_offered_lead();
}

bool PairStage::are_in_sync() const {
  if (parts_.world.insync.size() < 2) return false;
  for (const NodeIndex node : {kA, kB})
    if (leads(node) && parts_.nodes[other(node)].follows())
      return parts_.nodes[node].feed().status(parts_.world.now).commit ==
             CommitPoint::Phase::paired;
  return false;
}

}  // namespace tandemq::sim
