#include "os/process_limits.hpp"

#include <cstddef>

#include <doctest/doctest.h>
#include <sched.h>

namespace tandemq {

TEST_CASE("the available processors follow the affinity mask") {
  cpu_set_t all;
  REQUIRE(::sched_getaffinity(0, sizeof all, &all) == 0);
  CHECK(processors_available() >= 1);
  CHECK(static_cast<int>(processors_available()) <= CPU_COUNT(&all));
  const auto current = static_cast<std::size_t>(::sched_getcpu());
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(current, &one);
  REQUIRE(::sched_setaffinity(0, sizeof one, &one) == 0);
  CHECK(processors_available() == 1);
  REQUIRE(::sched_setaffinity(0, sizeof all, &all) == 0);
}

}  // namespace tandemq
