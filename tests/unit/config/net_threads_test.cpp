#include "config/net_threads.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("threads.net follows the number of processors, or the operator") {
  CHECK(parse_net_threads("auto", 0) == 0U);  // The system does not say how many there are.
  CHECK(parse_net_threads("auto", 1) == 0U);
  CHECK(parse_net_threads("auto", 2) == 0U);
  CHECK(parse_net_threads("auto", 4) == 2U);
  CHECK(parse_net_threads("auto", 64) == 6U);
  CHECK(parse_net_threads("3", 64) == 3U);
  CHECK(parse_net_threads("0", 64) == 0U);
  for (const char* wrong : {"", "129", "-1", "1.5", "Auto", "2 "})
    CHECK(parse_net_threads(wrong, 4).error().text ==
          "threads.net = '" + std::string(wrong) + "': expected auto, or a number from 0 to 128");
}
