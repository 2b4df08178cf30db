#include "broker/telemetry/handshake_tally.hpp"

#include <random>
#include <set>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a listener fails only if most handshakes of this minute fail, from many addresses") {
  std::mt19937 random(1);
  HandshakeTally tally;
  std::set<bool> verdicts;
  for (int minute = 0; minute < 200; ++minute) {
    const std::size_t hosts = 1 + random() % 30;
    const std::size_t failing_percent = random() % 101;
    std::set<std::size_t> failed_hosts;
    int lead = 0;  // Successes minus failures.
    for (int second = 0; second < 60; ++second) {
      const Instant now = Instant{} + Seconds(60 * minute + second);
      if (random() % 100 >= failing_percent) {
        ++lead;
        REQUIRE(tally.add_success(now) == (lead >= 10));
        continue;
      }
      --lead;
      const std::size_t host = *failed_hosts.insert(random() % hosts).first;
      const std::string address = "10.0.0." + std::to_string(host) + ":" + std::to_string(second);
      const bool fails = tally.add_failure(address, now);
      REQUIRE(fails == (lead < 0 && failed_hosts.size() >= 10));
      verdicts.insert(fails);
    }
  }
  CHECK(verdicts.size() == 2);
}

}  // namespace tandemq
