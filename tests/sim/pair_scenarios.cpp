// Rows about hosts, processes and disks.
#include "tests/sim/pair_scenarios.hpp"

#include <algorithm>
#include <iterator>

namespace tandemq::sim {
namespace {

// The lost one's standby leads: the policy's word is the operator's where nobody else has one.
void replace(PairStage& stage, Milliseconds automatic) {
  // A fence takes its time, and may fail once or twice.
  const Milliseconds fence_time = stage.is(Setting::fence) ? 1'500ms : 0ms;
  if (!stage.is(Setting::manual)) {
    stage.leads_within(kB, automatic + fence_time);
  } else {
    stage.nobody_leads_for(3s);
    stage.promote(kB);
    stage.leads_within(kB, 200ms);
  }
  stage.acknowledges_within(3s);
  stage.leads_in_the_end(kB);
}

void row_1(PairStage& stage) {
  stage.crash(kA);
  stage.never_leads(kA);
  replace(stage, 700ms);
  stage.pass(stage.below(1'500ms));
  stage.start(kA);
  stage.in_sync_within(6s);
}

void row_2(PairStage& stage) {
  stage.lose_power(kA);
  stage.never_leads(kA);
  // Nobody knows yet.
  if (!stage.is(Setting::manual))
    stage.nobody_leads_for(stage.is(Setting::witness) ? 600ms : 350ms);
  replace(stage, 1s);
  stage.pass(stage.below(1'500ms));
  stage.start(kA);
  stage.in_sync_within(6s);
}

// The standby's process or host dies. A dead host sends nothing, so the primary waits for it.
void row_3(PairStage& stage) {
  const bool host = stage.once_in(2);
  stage.never_leads(kB);
  host ? stage.lose_power(kB) : stage.crash(kB);
  const Milliseconds fence_time = stage.is(Setting::fence) ? 1'500ms : 0ms;
  stage.within((host ? 2'500ms : 500ms) + fence_time, "it is known that the standby is lost",
               [&] { return stage.parts().world.insync.size() == 1; });
  stage.acknowledges_within(1'500ms);
  stage.keeps_leading(kA, 500ms + stage.below(2'000ms));
  stage.start(kB);
  stage.in_sync_within(6s);
  stage.keeps_leading(kA, 200ms);
}

// A power loss may discard records that the node had received but not synced.
void row_4(PairStage& stage) {
  stage.lose_power(kB);
  stage.keeps_leading(kA, 100ms + stage.below(1'000ms));
  stage.check(stage.parts().world.insync.size() == 2, "nobody has noticed");
  stage.start(kB);
  stage.crash(kA);
  stage.nobody_leads_for(4s);
  if (stage.once_in(3)) {
    stage.promote(kB, true);
    stage.leads_within(kB, 500ms);
    return stage.leads_in_the_end(kB);
  }
  stage.start(kA);  // Then they know who has all, which may be both.
  stage.one_leads_within(2s);
}

// The primary writes what does not reach its standby any more.
void cut_off_a_tail(PairStage& stage) {
  stage.acknowledges_within(5s);  // So somebody publishes.
  stage.cut_both();
  stage.within(450ms, "the primary has what its standby has not", [&] {
    return stage.parts().nodes[kA].disk().flushed > stage.parts().nodes[kB].end().lsn;
  });
}

// Until then the standby leads, or nobody does.
void expect_no_primary(PairStage& stage, Milliseconds time) {
  if (stage.is(Setting::manual)) {
    stage.never_leads(kB);
    return stage.nobody_leads_for(time);
  }
  const Instant until = stage.parts().world.now + time;
  replace(stage, 1'700ms);
  stage.pass(until - stage.parts().world.now);
}

void expect_awakening(PairStage& stage) {
  if (stage.has_ended(kA)) return;  // Node A was fenced.
  stage.may_overlap(stage.is(Setting::witness) ? 100ms : 500ms);
  stage.go_on(kA);
  if (stage.is(Setting::manual)) return stage.leads_within(kA, 500ms);
  stage.within(1s, "the old primary leads no more", [&] { return !stage.leads(kA); });
  stage.never_leads(kA);
  stage.in_sync_within(6s);
}

// The standby answers after the pause, so its later death does not stop the primary.
void survive_short_pause(PairStage& stage) {
  stage.hang(kA);
  stage.pass(300ms);
  stage.go_on(kA);
  stage.keeps_leading(kA, 300ms);
  stage.crash(kB);
  stage.keeps_leading(kA, 3s);
  stage.acknowledges_within(3s);
}

void row_15(PairStage& stage) {
  if (stage.once_in(4)) return survive_short_pause(stage);
  stage.hang(kA);
  expect_no_primary(stage, 5s);
  expect_awakening(stage);
}

// With it goes the network; the last that it wrote is here alone.
void row_16(PairStage& stage) {
  cut_off_a_tail(stage);
  stage.hang(kA);
  expect_no_primary(stage, 10s);
  stage.heal();
  expect_awakening(stage);
}

// The paused primary cannot know whether its standby has led. The checker finds any acknowledgement
// that contradicts those of the standby.
void row_17(PairStage& stage) {
  const bool replaced = stage.is(Setting::witness) || !stage.once_in(3);
  stage.hang(kA);
  if (replaced) replace(stage, 1'700ms);
  const std::uint32_t fate = stage.below(3);
  fate == 0 ? stage.hang(kB) : fate == 1 ? stage.crash(kB) : stage.lose_power(kB);
  stage.pass(300ms + stage.below(3'000ms));
  stage.go_on(kA);
  stage.within(2'500ms, "the old primary stops serving", [&] { return !stage.leads(kA); });
  stage.nobody_leads_for(3s);
  if (!replaced && fate != 0 && stage.once_in(2)) {
    stage.promote(kA, true);
    stage.leads_within(kA, 500ms);
    return stage.acknowledges_within(5s);
  }
  fate == 0 ? stage.go_on(kB) : stage.start(kB);
  replaced ? stage.leads_within(kB, 3'000ms) : stage.one_leads_within(3'000ms);
}

void row_20(PairStage& stage) {
  const NodeIndex node = stage.below(2);
  stage.never_leads(kB);
  stage.slow_disk(node, node == kA ? 300ms : 20'000ms);
  stage.keeps_leading(kA, 2'600ms);
  if (node == kB) stage.acknowledges_within(2s);
  stage.keeps_leading(kA, stage.below(2'000ms));
}

// The old primary may be killed while it waits for its disk: then its log lacks records.
void row_54(PairStage& stage) {
  stage.freeze_disk(kA);
  stage.keeps_leading(kA, 1'900ms);
  stage.leads_within(kB, 600ms);
  stage.never_leads(kA);
  stage.leads_in_the_end(kB);
  stage.acknowledges_within(3s);
  stage.keeps_leading(kB, stage.below(3'000ms));
  if (stage.once_in(2)) {
    stage.crash(kA);
    stage.start(kA);
  }
  stage.thaw_disk(kA);
  stage.in_sync_within(6s);
  stage.check(stage.counts().cuts == 0, "the old primary has no record that the new one lacks");
}

// The disk of the standby, often just before the primary's offer arrives, and perhaps both.
void row_21(PairStage& stage) {
  stage.never_leads(kB);
  if (stage.once_in(3)) {
    stage.freeze_disk(kB);
    stage.keeps_leading(kA, 3'500ms);
    return stage.acknowledges_within(3s);
  }
  stage.freeze_disk(kA);
  stage.pass(stage.below(1'900ms));
  stage.freeze_disk(kB);
  stage.pass(10s);
  stage.check(stage.parts().world.insync.size() == 2, "the primary keeps its standby");
  const NodeIndex first = stage.below(2);
  stage.thaw_disk(first);
  stage.pass(stage.below(300ms));
  stage.thaw_disk(other(first));
  stage.acknowledges_within(3s);
}

// B was left behind; A goes on alone, and then both are gone.
void row_24(PairStage& stage) {
  stage.never_leads(kB);
  stage.lose_power(kB);
  stage.within(4'500ms, "A goes on alone", [&] { return stage.parts().world.insync.size() == 1; });
  stage.acknowledges_within(2s);
  stage.pass(stage.below(1'000ms));
  stage.lose_power(kA);
  stage.start(kB);
  stage.nobody_leads_for(4s);
  stage.start(kA);
  stage.leads_within(kA, 1'500ms);
}

void row_25(PairStage& stage) {
  const bool alone = stage.once_in(2);
  if (alone) {
    stage.never_leads(kB);
    stage.crash(kB);
    stage.within(2s, "A goes on alone", [&] { return stage.parts().world.insync.size() == 1; });
    stage.acknowledges_within(2s);
  }
  stage.lose_power(kA);
  stage.lose_power(kB);
  stage.pass(stage.below(500ms));
  const NodeIndex first = stage.below(2);
  stage.start(first);
  stage.pass(stage.below(3'000ms));
  stage.start(other(first));
  stage.one_leads_within(3s);
}

// Both were in sync, and the one with the data is away.
void row_40(PairStage& stage) {
  stage.never_leads(kB);
  stage.crash(kA);
  stage.crash(kB);
  stage.parts().nodes[kB].lose_data();
  stage.start(kB);
  stage.nobody_leads_for(4s);
  stage.check(!stage.parts().nodes[kB].may_lead(), "without force it cannot be promoted");
  stage.start(kA);
  stage.leads_within(kA, 2s);
  stage.in_sync_within(10s);
}

// If the standby has more than the primary had written, that one waits for it, too.
void row_47(PairStage& stage) {
  stage.take_port(kB, true);
  stage.pass(stage.below(500ms));
  stage.crash(kA);
  stage.nobody_leads_for(3s + stage.below(2'000ms));
  stage.check(!stage.parts().nodes[kB].may_lead(), "without force it cannot be promoted");
  stage.start(kA);
  stage.pass(1s);
  stage.check(!stage.leads(kB), "the standby does not lead");
  stage.take_port(kB, false);
  stage.one_leads_within(2s);
}

// Otherwise a tail may be gone with the power of both.
void flush(PairPlan& pair) {
  pair.plan.config.replication.mode = ReplicationMode::flushed;
}

void flush_and_write_often(PairPlan& pair) {
  flush(pair);
  pair.plan.step_max = 30ms;
}

void write_only(PairPlan& pair) {
  pair.plan.config.replication.mode = ReplicationMode::written;
}

void trim_soon(PairPlan& pair) {
  pair.plan.config.replication.log_keep_bytes = 500;
  pair.plan.config.store.log_keep_bytes = 500;
}

void trim_soon_and_send_slowly(PairPlan& pair) {
  trim_soon(pair);
  pair.plan.config.replication.full_sync_bytes_per_s = 10'000;
}

void leave_behind(PairStage& stage) {
  stage.crash(kB);
  const Lsn end = stage.parts().nodes[kA].end().lsn;
  stage.within(20s, "the log is trimmed beyond what the standby has",
               [&] { return stage.parts().nodes[kA].store().first_lsn() > end + 1; });
}

void row_28(PairStage& stage) {
  stage.never_leads(kB);
  leave_behind(stage);
  stage.start(kB);
  stage.in_sync_within(20s);
  stage.keeps_leading(kA, 100ms);
  stage.check(stage.parts().nodes[kB].snapshots() > 0, "the standby got a full sync");
}

void row_29(PairStage& stage) {
  stage.never_leads(kB);
  leave_behind(stage);
  stage.start(kB);
  for (std::uint32_t times = 1 + stage.below(3); times > 0; --times) {
    if (stage.parts().nodes[kB].snapshots() > 0) break;
    stage.within(10s, "a full sync is under way",
                 [&] { return stage.parts().nodes[kB].takes_snapshot(); });
    stage.pass(stage.below(400ms));
    if (!stage.parts().nodes[kB].takes_snapshot()) break;  // The full sync is complete.
    const NodeIndex victim = stage.below(2);
    stage.once_in(2) ? stage.crash(victim) : stage.lose_power(victim);
    if (victim == kA) stage.nobody_leads_for(1s);
    stage.start(victim);
    if (victim == kA) stage.leads_within(kA, 2s);
  }
  stage.in_sync_within(30s);
}

void row_33(PairStage& stage) {
  cut_off_a_tail(stage);
  stage.lose_power(kA);
  stage.heal();
  replace(stage, 1'700ms);
  stage.start(kA);
  stage.never_leads(kA);
  stage.in_sync_within(6s);
  stage.check(stage.counts().exports > 0, "what the old primary had alone is exported");
}

void row_34(PairStage& stage) {
  stage.switch_over();
  stage.pass(stage.below(100ms));
  const NodeIndex victim = stage.below(2);
  switch (stage.below(stage.is(Setting::witness) ? 5 : 3)) {
    case 0:
      stage.crash(victim);
      break;
    case 1:
      stage.lose_power(victim);
      break;
    case 2:
      stage.end_connections();
      break;
    case 3:
      stage.cut_witness(victim);
      break;
    default:
      stage.stall_witness(true);
  }
  stage.pass(500ms + stage.below(1'000ms));
  stage.within(1s, "no fence command runs, which would end a node that has just started", [&] {
    return !stage.parts().nodes[kA].fences() && !stage.parts().nodes[kB].fences();
  });
  stage.heal();
  for (const NodeIndex node : {kA, kB})
    if (stage.has_ended(node)) stage.start(node);
  stage.one_leads_within(6s);
  stage.in_sync_within(10s);
}

// Both are down, and the primary, which may have led alone, comes back damaged.
void damage_stopped_primary(PairStage& stage) {
  const bool alone = stage.once_in(2);
  stage.crash(kB);
  if (alone) {
    stage.within(5s, "A goes on alone", [&] { return stage.parts().world.insync.size() == 1; });
    stage.acknowledges_within(3s);
  }
  stage.crash(kA);
  const bool log_too = stage.once_in(3);
  stage.parts().nodes[kA].damage_store(log_too);
  stage.start(kA);
  stage.nobody_leads_for(2s);
  stage.start(kB);
  if (alone && log_too) {
    stage.nobody_leads_for(3s);
    stage.promote(kB, true);
    stage.parts().checker.permit_loss("the only copy was damaged");
  }
  stage.leads_within(kB, 5s);
  stage.leads_in_the_end(kB);
}

void row_27(PairStage& stage) {
  const bool at_start = !stage.once_in(3);
  const PairNode& damaged = stage.parts().nodes[at_start ? kA : kB];
  at_start ? damage_stopped_primary(stage) : stage.parts().nodes[kB].find_damage();
  stage.within(20s, "the damaged node is refilled", [&] { return damaged.is_sound(); });
  stage.in_sync_within(10s);
}

void keep_the_log(PairPlan& pair) {
  pair.plan.config.store.log_keep_bytes = 1U << 30U;
}

}  // namespace

std::vector<PairScenario> scenarios_of_hosts() {
  return {
      {1, "the primary's process dies", kEvery, row_1},
      {2, "the primary's host is lost", kEvery, row_2},
      {3, "the standby dies and comes back", kEvery, row_3},
      {4, "the standby reboots before the primary has noticed, then the primary dies", kEvery,
       row_4, write_only},
      {15, "the primary's process hangs and resumes", kEvery, row_15},
      {16, "the primary's host is paused and resumes", kEvery, row_16, flush_and_write_often},
      {17,
       "the primary resumes after a pause, and the other node is down or paused",
       {Setting::witness, Setting::heartbeat, Setting::gateway},
       row_17,
       flush},
      {20, "a disk is slow", kEvery, row_20},
      {21, "the standby's disk hangs, or both do", kEvery, row_21},
      {24, "both lose power, only the stale one comes back", kEvery, row_24, flush},
      {25, "both come back, in any order", kEvery, row_25, flush},
      {27, "a bit flips on the disk", kEvery, row_27, keep_the_log},
      {28, "the standby was down for longer than the log is kept", kEvery, row_28, trim_soon},
      {29, "either node dies in a full sync", kEvery, row_29, trim_soon_and_send_slowly},
      {33, "an old primary comes back with records that only it has", kEvery, row_33,
       flush_and_write_often},
      {34, "a switchover is aborted at any step", kEvery, row_34, flush},
      {40, "a node has lost its data, and comes back alone", kEvery, row_40, flush},
      {47, "another process holds a port of the standby", kEvery, row_47},
      {54, "the primary's disk hangs", kEvery, row_54},
  };
}

const std::vector<PairScenario>& pair_scenarios() {
  static const std::vector<PairScenario> kScenarios = [] {
    std::vector<PairScenario> all = scenarios_of_hosts();
    for (const auto& more : {scenarios_of_paths(), scenarios_of_rules(), scenarios_of_starts(),
                             scenarios_of_yielding()})
      all.insert(all.end(), more.begin(), more.end());
    std::sort(all.begin(), all.end(), [](const PairScenario& left, const PairScenario& right) {
      return left.row < right.row;
    });
    return all;
  }();
  return kScenarios;
}

}  // namespace tandemq::sim
