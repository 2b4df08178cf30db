// The pair of `pair create` under random faults; see plant.hpp. The variables of pair_test.cpp
// choose the seeds.
#include "tests/sim/plant.hpp"
#include "tests/sim/seeds.hpp"

#include <iostream>

#include <doctest/doctest.h>

using namespace tandemq::sim;

namespace {

constexpr std::uint64_t kSeeds = kIsSanitized ? 16 : 1'600;

void check_plants(SeedRange range, std::ostream* trace = nullptr) {
  const auto fault = static_cast<PairFault>(number_from("TANDEMQ_SIM_FAULT", 0));
  for (std::uint64_t seed = range.first; seed < range.first + range.count; ++seed) {
    const PairOutcome outcome = run_plant(seed, fault, trace);
    for (const std::string& finding : outcome.findings)
      FAIL_CHECK("TANDEMQ_SIM_SEED=", seed, ": ", finding);
    CHECK(outcome.counts.losses == 0);
  }
}

}  // namespace

TEST_CASE("a default pair loses nothing in a plant, and serves whenever it can") {
  const std::uint64_t wanted = number_from("TANDEMQ_SIM_SEED", 0);
  wanted == 0 ? check_plants(first_seeds(kSeeds)) : check_plants({wanted, 1}, &std::cout);
}

TEST_CASE("a primary that is paused for less than 0.4 s while its standby dies continues alone") {
  for (const std::uint64_t seed : {4145U, 4596U, 4750U, 4821U, 6128U, 7564U, 9956U})
    check_plants({seed, 1});
}

TEST_CASE("a default pair loses nothing in a plant, with further seeds" *
          doctest::test_suite("slow")) {
  if (number_from("TANDEMQ_SIM_SEED", 0) == 0) check_plants(further_seeds(kSeeds));
}

TEST_CASE("random plants notice a node that causes an outage" * doctest::skip(kIsSanitized)) {
  for (const PairFault fault :
       {PairFault::leaves_silently, PairFault::claims_unplugged, PairFault::trusts_a_dead_link}) {
    PairOutcome outcome;
    std::uint64_t seed = 0;
    while (outcome.findings.empty() && seed < kSeeds) outcome = run_plant(++seed, fault);
    REQUIRE_MESSAGE(!outcome.findings.empty(), name_of(fault));
    MESSAGE(name_of(fault), ": seed ", seed, ": ", outcome.findings.front());
  }
}
