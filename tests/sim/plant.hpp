// Plant: random faults of a real plant, on the pair that `pair create` sets up: no witness, default
// timeouts and `flushed`, with or without a router, with one network card or two. Besides the
// safety checks of every run, it checks liveness: while a sound, reachable node has every
// acknowledged message and can know that, clients are served.
//
// The nodes never lose each other while both appear to have a network. No pair survives that
// without a witness.
#pragma once

#include "tests/sim/pair_simulation.hpp"

#include <cstdint>
#include <ostream>

namespace tandemq::sim {

// Plays one run. The seed also chooses the plant. One plant in four has the paths that `pair
// create` used to set up: no fallback link, and UDP heartbeats only with two cards.
PairOutcome run_plant(std::uint64_t seed, PairFault fault = PairFault::none,
                      std::ostream* trace = nullptr);

}  // namespace tandemq::sim
