// promotion: what `tandemqctl promote` does next. The operator's command waits until the node leads
// or cannot lead; the shell (pair/pair_requests) asks next_step() again and again, and carries out
// what it says. Pure values.
#pragma once

#include "failover/eligibility.hpp"

#include <cstdint>
#include <string>

namespace tandemq::failover {

struct PromotionView {
  bool forced = false;       // 'promote --force'
  bool has_time = true;      // The command still waits for the answer.
  bool begun = false;        // PairController::promote() has been called.
  bool is_follower = false;  // Of another site.
  // ---- What the node sees.
  bool stops = false;                    // This run of it is about to end.
  bool leads = false;                    // Its term has begun,
  bool serves = false;                   // and its listeners are open.
  bool differs = false;                  // Its State is not what its log says.
  std::string blocker;                   // Why its listeners cannot be opened. Empty: they can be.
  PromotionBlocker promotion_blocker{};  // See PairController::promotion_blocker().
  std::string refusal;                   // Of the witness. Empty: it has not refused.
};

struct PromotionStep {
  enum class Kind : std::uint8_t {
    wait,
    begin,   // Call PairController::promote(forced). `drill`: the other site leads and goes on.
    done,    // This node leads.
    refuse,  // `why`, for the operator. `by_force`: say also which data are here, and that --force
             // leads nevertheless.
  };
  Kind kind{};
  std::string why{};
  bool by_force = false;
  bool forced = false;
  bool drill = false;
};

PromotionStep next_step(const PromotionView& view);

}  // namespace tandemq::failover
