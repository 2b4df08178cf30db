// promotion: decides the next step of `tandemqctl promote`. The command waits until the node leads
// or cannot lead. Meanwhile PairRequests calls next_step() repeatedly and executes each step. Pure
// values; any thread.
#pragma once

#include "failover/eligibility.hpp"

#include <cstdint>
#include <string>

namespace tandemq::failover {

struct PromotionView {
  bool forced = false;       // The operator gave --force.
  bool has_time = true;      // The command has not timed out yet.
  bool begun = false;        // PairController::promote() has been called.
  bool is_follower = false;  // This node is a follower at another site.
  // ---- The state of the node.
  bool stops = false;    // This run of the node is about to end.
  bool leads = false;    // The node's term has begun.
  bool serves = false;   // The listeners are open.
  bool differs = false;  // The State in memory does not match the log.
  std::string blocker;   // The reason why the listeners cannot be opened. Empty: they can be.
  PromotionBlocker promotion_blocker{};  // See PairController::promotion_blocker().
  std::string refusal;  // The witness's reason for refusing. Empty: it has not refused.
};

struct PromotionStep {
  enum class Kind : std::uint8_t {
    wait,
    begin,  // Call PairController::promote(forced). With `drill`, the other site continues to lead.
    done,   // This node leads.
    // Fail with `why`. With `by_force`, also describe the data here and say that --force overrides
    // the refusal.
    refuse,
  };
  Kind kind{};
  std::string why{};
  bool by_force = false;
  bool forced = false;
  bool drill = false;
};

PromotionStep next_step(const PromotionView& view);

}  // namespace tandemq::failover
