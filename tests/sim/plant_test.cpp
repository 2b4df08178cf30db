// The pair of `pair create` under random faults; see plant.hpp. The variables of pair_test.cpp
// choose the seeds.
#include "tests/sim/plant.hpp"
#include "tests/sim/pair_stage.hpp"
#include "tests/sim/seeds.hpp"

#include <iostream>

#include <doctest/doctest.h>

using namespace std::chrono_literals;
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
  PairScenario scenario;
  scenario.script = [](PairStage& stage) {
    stage.pass(2s);  // The pair becomes calm, and is then polled less often.
    stage.lose_power(kB);
    stage.pause(kA);
    stage.pass(300ms + stage.below(60ms));
    stage.go_on(kA);
    stage.keeps_leading(kA, 3s);
    stage.acknowledges_within(15s);
  };
  for (const Setting setting : {Setting::heartbeat, Setting::gateway})
    for (std::uint64_t seed = 1; seed <= kSeeds / 16; ++seed)
      for (const std::string& finding : PairStage(scenario, setting, seed).play().findings)
        FAIL_CHECK(name_of(setting), ", seed ", seed, ": ", finding);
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
