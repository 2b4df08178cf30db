// Rows about a pair with replication.nodes, which starts by itself; see failover/pair_start.hpp.
#include "tests/sim/pair_scenarios.hpp"

namespace tandemq::sim {
namespace {

constexpr Milliseconds kMeetingTime = 4s;  // A call to a host without power has to time out first.

void set_rank(PairStage& stage, NodeIndex node, bool is_first) {
  Config config = stage.parts().world.plan.plan.config;
  config.replication.peer = config.replication.nodes[is_first ? 1 : 0];
  stage.parts().nodes[node].set_rules(failover::settings_of(config));
}

void end_both(PairStage& stage) {
  const bool power = stage.once_in(2);
  for (const NodeIndex node : {kA, kB}) power ? stage.lose_power(node) : stage.crash(node);
}

// Starts the nodes in any order. With `first_waits`, the first one must not lead alone.
void start_both(PairStage& stage, bool first_waits) {
  const NodeIndex first = stage.below(2);
  stage.start(first);
  first_waits ? stage.nobody_leads_for(4s) : stage.pass(stage.below(2'000ms));
  stage.start(other(first));
}

// The lists of the two nodes may differ in their order.
void row_59(PairStage& stage) {
  const bool a_is_first = stage.once_in(2);
  const bool b_is_first = stage.once_in(2);
  end_both(stage);
  set_rank(stage, kA, a_is_first);
  set_rank(stage, kB, b_is_first);
  const bool stalls = stage.is(Setting::witness) && stage.once_in(2);
  stage.stall_witness(stalls);
  start_both(stage, true);
  if (stalls || stage.is(Setting::manual)) stage.nobody_leads_for(kMeetingTime);
  stage.stall_witness(false);
  const NodeIndex primary = b_is_first && !a_is_first ? kB : kA;
  if (stage.is(Setting::manual)) stage.promote(primary);
  stage.never_leads(other(primary));
  stage.leads_within(primary, kMeetingTime);
  stage.leads_in_the_end(primary);
  stage.acknowledges_within(5s);
}

void row_60(PairStage& stage) {
  for (const NodeIndex node : {kA, kB}) stage.lose_power(node);
  start_both(stage, true);
  stage.one_leads_within(kMeetingTime);
}

// The primary may be back so soon that its standby has seen no refused connection.
void row_61(PairStage& stage) {
  const bool restarts_alone = stage.once_in(3);
  const NodeIndex wiped = restarts_alone ? kA : stage.below(2);
  restarts_alone ? stage.crash(kA) : end_both(stage);
  stage.never_leads(wiped);
  stage.parts().nodes[wiped].lose_data();
  restarts_alone ? stage.start(kA) : start_both(stage, false);
  stage.leads_within(other(wiped), kMeetingTime);
  stage.leads_in_the_end(other(wiped));
  stage.acknowledges_within(5s);
}

void row_62(PairStage& stage) {
  end_both(stage);
  stage.parts().witness.lose_data();
  if (stage.once_in(2)) {
    const NodeIndex wiped = stage.below(2);
    stage.never_leads(wiped);
    stage.parts().nodes[wiped].lose_data();
  }
  start_both(stage, true);
  stage.one_leads_within(kMeetingTime);
  stage.acknowledges_within(5s);
}

// The record may hold a claim of the standby when it is lost, and the primary must not undo that.
void lose_record_while_apart(PairStage& stage) {
  const bool pauses = stage.once_in(2);
  stage.may_overlap(100ms);
  stage.cut_both();
  if (pauses) stage.hang(kA);
  stage.pass(stage.below(3'000ms));
  stage.parts().witness.lose_data();
  if (pauses) stage.go_on(kA);
  stage.pass(stage.below(3'000ms));
  stage.heal();
  stage.in_sync_within(15s);
  stage.one_leads_within(1s);
  stage.acknowledges_within(5s);
}

void row_63(PairStage& stage) {
  if (!stage.once_in(4)) return lose_record_while_apart(stage);
  const int terms = stage.counts().leads;
  stage.parts().witness.lose_data();
  stage.within(2s, "the witness lists both nodes again", [&] {
    const auto& record = stage.parts().witness.entry().record;
    return record && record->primary == "a" && record->insync.size() == 2;
  });
  stage.keeps_leading(kA, 1'500ms);
  stage.check(stage.counts().leads == terms, "no term has begun");
  stage.crash(kA);
  stage.leads_within(kB, 2s);
  stage.leads_in_the_end(kB);
}

void row_64(PairStage& stage) {
  end_both(stage);
  stage.parts().checker.permit_loss("both nodes have lost their data");
  for (const NodeIndex node : {kA, kB}) stage.parts().nodes[node].lose_data();
  start_both(stage, true);
  stage.nobody_leads_for(kMeetingTime);
  stage.promote(kB, true);
  stage.leads_within(kB, 1s);
  stage.leads_in_the_end(kB);
}

void share_list(PairPlan& pair) {
  list_nodes(pair);
  pair.plan.config.replication.mode = ReplicationMode::flushed;
}

void share_list_with_built_in_witness(PairPlan& pair) {
  share_list(pair);
  use_built_in_witness(pair);
}

void share_list_and_write_only(PairPlan& pair) {
  list_nodes(pair);
  pair.plan.config.replication.mode = ReplicationMode::written;
}

}  // namespace

std::vector<PairScenario> scenarios_of_starts() {
  return {
      {59, "a new pair starts, its nodes in any order", kEvery, row_59, share_list, true},
      {60, "both machines reboot, and either may have the longer log", kAutomatic, row_60,
       share_list_and_write_only},
      {61, "one node comes back without its data", kAutomatic, row_61, share_list},
      {62, "the witness loses its record while both nodes are down", kWitnessed, row_62,
       share_list},
      {63, "the witness loses its record while the pair runs", kWitnessed, row_63,
       share_list_with_built_in_witness},
      {64, "both nodes lose their data", kWitnessed, row_64, share_list},
  };
}

}  // namespace tandemq::sim
