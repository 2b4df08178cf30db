// Site: a pair, as its clients and other sites see it: a Primary, and the log that both nodes have.
// When it fails over, the next Primary has all that was committed, and of the rest as much as had
// come to the other node. How two nodes keep one log is what PairSimulation tests.
// Owned by a BridgeSimulation.
#pragma once

#include "server/core/primary.hpp"
#include "tests/sim/front.hpp"
#include "tests/sim/seeded_random.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

namespace tandemq::sim {

class Site {
 public:
  // `number`: of the site. `hasty`: a fault, it says that records are committed when they are not.
  Site(std::uint8_t number, SeededRandom& random, bool hasty);

  Link& open(bool of_own_bridge);
  // Takes some of what has come, or all, and commits some of the records, or all.
  void run(Instant now, bool all);
  // Every connection is lost first.
  void fail_over(Instant now);
  // Ends a batch, as server/core/runner does it.
  void finish(Instant now, bool all);

  [[nodiscard]] Primary& primary() { return *primary_; }
  [[nodiscard]] const State& state() const { return *state_; }
  [[nodiscard]] std::array<std::uint8_t, 16> entropy() const;
  [[nodiscard]] bool is_quiet() const;

 private:
  void lead(Instant now);

  const std::uint8_t number_;
  SeededRandom& random_;
  const bool hasty_;
  Config config_;
  std::shared_ptr<const Access> access_;
  std::vector<Record> records_;
  Lsn committed_ = 0;
  Term term_;
  std::unique_ptr<State> state_;
  std::unique_ptr<Primary> primary_;
  std::unique_ptr<Front> front_;
};

}  // namespace tandemq::sim
