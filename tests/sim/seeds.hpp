// Chooses the seeds of a simulator test. `make test` runs the first tenth of them, and a second
// test case, in the suite "slow", runs the others.
#pragma once

#include "tests/sim/seeded_random.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>

namespace tandemq::sim {

// Returns the number in an environment variable, or `otherwise` if the variable is empty or unset.
inline std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* const text = std::getenv(variable);
  return text == nullptr || *text == '\0' ? otherwise : std::strtoull(text, nullptr, 10);
}

struct SeedRange {
  std::uint64_t first = 1;
  std::uint64_t count = 0;
};

// These split the seeds. TANDEMQ_SIM_SEEDS overrides their number, and TANDEMQ_SIM_FIRST the first
// one. The second part may be empty. A sanitizer build has too few seeds to split.
inline SeedRange first_seeds(std::uint64_t usual_count) {
  const std::uint64_t most = kIsSanitized ? usual_count : usual_count / 10;
  return {number_from("TANDEMQ_SIM_FIRST", 1),
          std::min(number_from("TANDEMQ_SIM_SEEDS", usual_count), most)};
}
inline SeedRange further_seeds(std::uint64_t usual_count) {
  const SeedRange done = first_seeds(usual_count);
  return {done.first + done.count, number_from("TANDEMQ_SIM_SEEDS", usual_count) - done.count};
}

}  // namespace tandemq::sim
