// BridgeSimulation: two sites that each have a bridge to the other one. Most messages have two
// paths, those of s/# only that of the first bridge. Both sites fail over at random moments,
// connections are cut, sites lose the session of a bridge, and clients at both publish and receive.
// All of it follows from the seed.
#pragma once

#include "tests/sim/client.hpp"
#include "tests/sim/ledger.hpp"
#include "tests/sim/seeded_random.hpp"
#include "tests/sim/sim_bridge.hpp"
#include "tests/sim/site.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <ostream>
#include <string>
#include <vector>

namespace tandemq::sim {

struct BridgeOutcome {
  std::vector<std::string> findings;  // Empty if all guarantees held.
  int step = 0;                       // The step of the first finding.
  int failovers = 0;
  int lost_sessions = 0;
  std::size_t messages = 0;
  std::uint64_t repeated = 0;  // Messages that came by the second path.
};

class BridgeSimulation {
 public:
  explicit BridgeSimulation(std::uint64_t seed, BridgeFault fault = BridgeFault::none,
                            std::ostream* story = nullptr);
  BridgeOutcome run();

 private:
  struct Resident {
    SimClient client;
    std::size_t site;
  };

  void add_client(std::size_t site, std::size_t number, bool publishes);
  void run_bridges(int rounds);
  void step();
  void settle();
  void fail_over(std::size_t site);
  void lose_session(std::size_t bridge);
  void drain(SimClient& client, std::size_t count);
  void check_retained();
  [[nodiscard]] bool are_bridges_quiet() const;
  [[nodiscard]] bool is_quiet() const;

  SeededRandom random_;
  std::ostream* const story_;
  Ledger ledger_;
  Instant now_{1'700'000'000'000};
  BridgeOutcome outcome_;
  std::array<Site, 2> sites_;
  std::deque<SimBridge> bridges_;
  std::vector<Resident> clients_;
};

}  // namespace tandemq::sim
