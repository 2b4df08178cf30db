// FaultyController: the real PairController, with the one rule removed that a PairFault names, so
// that the checkers can show that they notice. Without a fault it is the real one.
// Owned by a PairNode.
#pragma once

#include "failover/pair_controller.hpp"
#include "tests/sim/pair_plan.hpp"

#include <functional>

namespace tandemq::sim {

class FaultyController final : public failover::PairController {
 public:
  FaultyController(Config config, NodeFile& file, std::function<failover::PairView()> see,
                   PairFault fault);

  [[nodiscard]] failover::Facts facts() const override;
  // A primary that has lost its standby goes on alone without a proof.
  void prove_blindly();

 private:
  const std::function<failover::PairView()> view_;
  const std::uint64_t term_number_;
  const PairFault fault_;
};

}  // namespace tandemq::sim
