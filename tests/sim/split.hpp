// Split: both nodes of a pair without a witness lead and acknowledge, and then meet again. The
// product's own code sets the loser's tail aside, in a temporary directory, and replays it while
// nodes fail. A run checks that:
//
//   - each acknowledged message is delivered, or is counted as set aside
//   - nothing else is counted or replayed: no will, nothing from before the split, and no tail that
//     was never acknowledged
//   - after the replay, each is delivered, and a restored session has its subscription
//   - the lead does not flap
#pragma once

#include "tests/sim/pair_simulation.hpp"

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

namespace tandemq::sim {

// The number of times that runs have reached each case.
struct SplitCoverage {
  std::uint64_t undelivered = 0;    // Messages that only the replay could deliver.
  std::uint64_t trimmed_tails = 0;  // Tails whose first records were gone.
  std::uint64_t harmless_tails = 0;
  std::uint64_t standby_tails = 0;  // Tails that a primary has lost in a blackout.
  std::uint64_t restored_sessions = 0;
  std::uint64_t interruptions = 0;  // Replays that a failure has ended.
  std::uint64_t failovers = 0;      // Those after which the other node was the primary.
};

// Plays one run, adds to `coverage`, and returns the findings.
std::vector<std::string> run_split(std::uint64_t seed, SplitCoverage& coverage,
                                   std::ostream* trace = nullptr);
// The same for a pair with a witness whose nodes fail at the same moment. No node may have a
// problem with its tail, whichever one has the longer log and whichever one returns first.
std::vector<std::string> run_blackout(std::uint64_t seed, SplitCoverage& coverage);

}  // namespace tandemq::sim
