#include "base/os/neighbours.hpp"

#include <fstream>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the size of the neighbour table is known, and equals the sysctl where that is visible") {
  const auto entries_max = neighbour_table_max(false);
  REQUIRE(entries_max.has_value());
  std::ifstream sysctl("/proc/sys/net/ipv4/neigh/default/gc_thresh3");
  if (std::uint64_t value = 0; sysctl >> value) CHECK(*entries_max == value);
}

}  // namespace tandemq
