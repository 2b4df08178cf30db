// Splits of a pair without a witness, and the replay afterwards; see split.hpp. The variables of
// pair_test.cpp choose the seeds.
#include "tests/sim/split.hpp"
#include "tests/sim/seeds.hpp"

#include <iostream>

#include <doctest/doctest.h>

using namespace tandemq::sim;

namespace {

constexpr std::uint64_t kSplitSeeds = kIsSanitized ? 8 : 400;
constexpr std::uint64_t kBlackoutSeeds = kIsSanitized ? 8 : 60;
constexpr std::uint64_t kSeedsForCoverage = 300;

void check_splits(SeedRange range, std::ostream* trace = nullptr) {
  SplitCoverage reached;
  for (std::uint64_t seed = range.first; seed < range.first + range.count; ++seed)
    for (const std::string& finding : run_split(seed, reached, trace))
      FAIL_CHECK("TANDEMQ_SIM_SEED=", seed, ": ", finding);
  if (range.count < kSeedsForCoverage) return;
  for (const std::uint64_t count :
       {reached.undelivered, reached.trimmed_tails, reached.harmless_tails,
        reached.restored_sessions, reached.interruptions, reached.failovers})
    CHECK(count > 0);
}

}  // namespace

TEST_CASE("a split pair counts what it sets aside, and a replay delivers it") {
  const std::uint64_t wanted = number_from("TANDEMQ_SIM_SEED", 0);
  wanted == 0 ? check_splits(first_seeds(kSplitSeeds)) : check_splits({wanted, 1}, &std::cout);
}

TEST_CASE("after a blackout, records that were never acknowledged need no person") {
  SplitCoverage reached;
  for (std::uint64_t seed = 1; seed <= kBlackoutSeeds; ++seed)
    for (const std::string& finding : run_blackout(seed, reached))
      FAIL_CHECK("seed ", seed, ": ", finding);
  CHECK(reached.standby_tails > 0);
}

TEST_CASE("a split pair counts and replays, with further seeds" * doctest::test_suite("slow")) {
  if (number_from("TANDEMQ_SIM_SEED", 0) == 0) check_splits(further_seeds(kSplitSeeds));
}
