// PairPlan: what one run of two nodes consists of, drawn from its seed: the plan of the broker and
// its clients, the mode of replication, and how often what fails.
// Plain values.
#pragma once

#include "base/time.hpp"
#include "tests/sim/plan.hpp"
#include "tests/sim/seeded_random.hpp"

#include <cstdint>
#include <string_view>

namespace tandemq::sim {

struct PairPlan {
  Plan plan;
  bool forces = false;              // The operator may lead with a node that may lack something.
  Milliseconds wire_lag{};          // The maximum delay of a frame.
  std::uint32_t trouble = 0;        // Each kind of fault occurs once in this many steps.
  std::uint32_t restart_steps = 0;  // The approximate downtime of a node.
  bool second_path = false;         // Datagrams between the nodes; see BeatNet.
  bool channels = false;            // Frames pass a Channel, on which bits are flipped.
  bool witness = false;             // A witness decides who leads.
  bool reports = false;             // The nodes exchange their Readiness.
  std::uint32_t witness_lost_once_in = 40;  // Applies to requests and responses.
  std::uint32_t state_lost_once_in = 0;     // Applies to writes of node.state; 0: never.
  bool fence_fails_again = true;            // After it has failed.
  std::uint32_t dies_early = 0;  // One in N leaders dies before its first record; 0: none.

  // Returns whether the nodes start the pair without an operator or a record at the witness.
  [[nodiscard]] bool starts_itself() const;
};

// Gives the plan replication.nodes, with node a first.
void list_nodes(PairPlan& pair);
// Replaces etcd with the built-in witness, if the plan has a witness.
void use_built_in_witness(PairPlan& pair);

// `more` is a second generator, so that newer choices do not change what a seed produces.
PairPlan pair_plan_for(SeededRandom& random, SeededRandom& more);
std::string_view name_of(ReplicationMode mode);

// Deliberate faults of the shells, each of which the checkers must notice.
enum class PairFault : std::uint8_t {
  none,
  acknowledges_early,    // The primary takes a record for committed as soon as it is sealed.
  skips_a_record,        // A record does not get into the standby's store as it came.
  wrong_fork,            // A Welcome names another position than the fork.
  applies_twice,         // The standby applies a mutation once more.
  trims_too_early,       // The log does not wait for the standby, and the primary hides it.
  ignores_the_term,      // A node follows and feeds any peer, in any term.
  forgets_term_start,    // The newest term is missing in the history of a Hello.
  loses_incoming,        // The snapshot lacks the QoS 2 packet ids that are open.
  releases_unordered,    // Outputs leave in another order than their records.
  promotes_behind,       // A promoted node leads even if it lacks acknowledged messages.
  tables_unsettled,      // The standby's tables take what is not committed.
  alone_unnoted,         // The primary goes on alone before node.state says so.
  skips_a_row,           // The snapshot lacks a row, and counts and sums say otherwise.
  flushed_too_early,     // The standby says flushed before it has written anything.
  keeps_the_tail,        // A tail that the primary does not have is not cut off.
  alone_unproven,        // A primary goes on alone although its standby may have taken over.
  claims_anyway,         // A standby takes over from a primary that it has let lead again.
  notes_nothing,         // A standby says that it has noted that it is outdated, and has not.
  claims_cut_off,        // A standby takes over although no gateway answers it.
  alone_cut_off,         // A primary goes on alone although none does.
  forgets_its_offer,     // A primary that has offered to lead no more leads again unasked.
  claims_deaf,           // A standby takes over although its listeners cannot be opened.
  leads_empty,           // A node without data counts as one that has all.
  keeps_clients_out,     // A primary that its clients do not reach keeps the lead.
  believes_the_witness,  // Whatever the record says is taken for newer than the data.
  forgets_its_pause,     // A primary that was paused trusts the silence of its standby.
  trusts_a_repair,       // A node that has lost rows does not note it.
  ignores_its_disk,      // A node does not notice that its disk is frozen.
  trusts_its_disk,       // A standby accepts the lead without a probe of its disk.
  cuts_unreadable_log,   // A start takes an unreadable part of the log for a torn write.
  drops_unreadable,      // A primary discards the messages that it cannot read.
  hides_its_rules,       // A node does not report its failover rules.
  leaves_silently,       // A standby with a low disk closes the link, and still counts as in sync.
  claims_unplugged,      // A standby takes over without a carrier.
  trusts_a_dead_link,    // A primary that clients do not reach waits to hand over on a dead link.
  count
};
std::string_view name_of(PairFault fault);

}  // namespace tandemq::sim
