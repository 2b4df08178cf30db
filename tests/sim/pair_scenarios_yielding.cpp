// Rows in which two histories meet, or a node starts alone; see failover/yielding.hpp.
#include "tests/sim/pair_scenarios.hpp"

namespace tandemq::sim {
namespace {

const std::vector<Setting> kUnguarded = {Setting::heartbeat, Setting::gateway};

// Restarts a node that leads alone, so that it begins another term.
void restart_alone(PairStage& stage, NodeIndex node) {
  stage.once_in(2) ? stage.crash(node) : stage.lose_power(node);
  stage.start(node);
  stage.leads_within(node, 6s);
}

// Expects that `winner` leads with the log up to `end`, after at most two further terms.
void expect_winner(PairStage& stage, NodeIndex winner, const Position& end) {
  const int terms = stage.counts().leads;
  stage.in_sync_within(15s);
  stage.check(stage.parts().checker.contains(stage.parts().nodes[winner].end(), end),
              "the log with the acknowledged messages stays");
  stage.check(stage.counts().leads <= terms + 2, "the lead does not flap");
  stage.parts().world.has_clients = {true, true};
  stage.keeps_leading(winner, 2s);
  stage.leads_in_the_end(winner);
}

void row_80(PairStage& stage) {
  stage.may_both_lead();
  stage.parts().world.has_clients[kB] = false;
  stage.cut_both();
  stage.leads_within(kB, 2s);
  stage.pass(3s + stage.below(40'000ms));  // In some runs, the wills become due.
  for (int restarts = static_cast<int>(stage.below(4)); restarts > 0; --restarts)
    restart_alone(stage, stage.once_in(3) ? kA : kB);
  const Position end = stage.parts().nodes[kA].stored();
  const bool is_down = stage.once_in(4);
  const NodeIndex down = stage.below(2);
  if (is_down) stage.crash(down);
  stage.heal_paths();
  if (is_down) stage.start(down);
  expect_winner(stage, kA,
                stage.parts().checker.contains(stage.parts().nodes[kA].kept(), end)
                    ? end
                    : stage.parts().nodes[kA].kept());
}

// Clients may reach the isolated node just as it is about to yield. Either node may then win.
void row_80_or_race(PairStage& stage) {
  if (!stage.once_in(3)) return row_80(stage);
  stage.may_both_lead();
  stage.parts().world.has_clients[kB] = false;
  stage.cut_both();
  stage.pass(4s);
  stage.heal_paths();
  stage.pass(stage.below(300ms));
  stage.parts().world.has_clients[kB] = true;
  const int terms = stage.counts().leads;
  stage.in_sync_within(15s);
  stage.check(stage.counts().leads <= terms + 2, "the lead does not flap");
  stage.one_leads_within(1s);
}

// The witness knows that the log has grown if the standby was admitted since, or after a minute.
// Otherwise only the other node can tell, and must be running by then.
void revert_with_witness(PairStage& stage) {
  const NodeIndex reverted = stage.below(2);
  const bool was_alone = stage.once_in(3);
  if (was_alone) {
    stage.crash(kB);
    stage.pass(1s);
  }
  PairNode::DiskImage image = stage.parts().nodes[reverted].take_disk_image();
  stage.pass(500ms);
  stage.acknowledges_within(5s);
  if (was_alone) stage.start(kB);
  stage.in_sync_within(10s);
  const bool is_old = stage.once_in(2);
  stage.pass(is_old ? 61s : 1s);
  for (const NodeIndex node : {kA, kB}) stage.lose_power(node);
  stage.parts().nodes[reverted].revert_disk(std::move(image));
  const NodeIndex first = was_alone || is_old ? reverted : other(reverted);
  stage.start(first);
  first == reverted ? stage.nobody_leads_for(5s) : stage.pass(stage.below(1'000ms));
  stage.start(other(first));
  stage.leads_within(other(reverted), 6s);
  stage.leads_in_the_end(other(reverted));
}

void row_81(PairStage& stage) {
  if (stage.is(Setting::witness)) return revert_with_witness(stage);
  PairNode& primary = stage.parts().nodes[kA];
  stage.crash(kB);
  stage.within(5s, "the primary leads alone",
               [&] { return primary.file().role == NodeState::Role::solo; });
  PairNode::DiskImage image = primary.take_disk_image();
  stage.start(kB);
  stage.in_sync_within(10s);
  stage.pass(1s);
  stage.acknowledges_within(5s);
  const Position end = stage.parts().checker.last_released();
  for (const NodeIndex node : {kA, kB}) stage.lose_power(node);
  primary.revert_disk(std::move(image));
  stage.parts().checker.permit_loss("the reverted node may lead until it meets its peer");
  stage.parts().world.has_clients = {false, false};
  const NodeIndex first = stage.below(2);
  stage.start(first);
  stage.pass(stage.below(stage.once_in(2) ? 300ms : 6'000ms));
  stage.start(other(first));
  expect_winner(stage, kB, end);
}

void row_82(PairStage& stage) {
  const NodeIndex survivor = stage.below(2);
  for (const NodeIndex node : {kA, kB}) stage.lose_power(node);
  stage.cut_clients(survivor);
  stage.start(survivor);
  stage.nobody_leads_for(15s);
  stage.heal_paths();
  stage.nobody_leads_for(9'900ms);
  stage.leads_within(survivor, 1s);
  stage.within(10s, "a client is served",
               [&] { return stage.parts().nodes[survivor].feed().has_acknowledged(); });
  stage.leads_in_the_end(survivor);
}

void flush_both(PairPlan& pair) {
  pair.plan.config.replication.mode = ReplicationMode::flushed;
}

void flush_with_built_in_witness(PairPlan& pair) {
  flush_both(pair);
  use_built_in_witness(pair);
}

void start_alone(PairPlan& pair) {
  flush_both(pair);
  pair.plan.config.failover.start_alone_after = 10s;
}

}  // namespace

std::vector<PairScenario> scenarios_of_yielding() {
  return {
      {80, "a node leads in isolation and serves nobody", kUnguarded, row_80_or_race, flush_both},
      {81,
       "the primary is reverted to a snapshot",
       {Setting::witness, Setting::heartbeat, Setting::gateway},
       row_81,
       flush_with_built_in_witness},
      {82, "one node boots alone, with `failover.start_alone_after_s`", kUnguarded, row_82,
       start_alone},
  };
}

}  // namespace tandemq::sim
