#include "failover/promotion.hpp"

#include "base/fmt.hpp"

#include <utility>

namespace tandemq::failover {
namespace {

using Kind = PromotionStep::Kind;

PromotionStep refuse_promotion(std::string why, bool by_force = false) {
  return {Kind::refuse, std::move(why), by_force};
}

PromotionStep step_against(const PromotionView& view) {
  // The peer may be about to report that it has no data either, or about to lead.
  const bool passes = view.promotion_blocker == PromotionBlocker::empty ||
                      view.promotion_blocker == PromotionBlocker::peer_returns;
  if (passes && view.has_time) return {Kind::wait};
  if (view.promotion_blocker != PromotionBlocker::follows)
    return refuse_promotion(std::string(describe(view.promotion_blocker)), true);
  if (view.is_follower)
    return refuse_promotion(
        "The site that this node follows has a primary, and is connected. For a drill beside it, "
        "run 'promote --force' with clients of the drill only: bridges are paused here then.");
  return refuse_promotion(std::string(describe(view.promotion_blocker)));  // --force does not help.
}

PromotionStep first_step(const PromotionView& view) {
  if (!view.blocker.empty())
    return refuse_promotion("This node could not serve clients: " + view.blocker);
  if (view.promotion_blocker != PromotionBlocker::none && !view.forced) return step_against(view);
  if (view.differs)
    return refuse_promotion("The state in memory does not match the log: restart this node first.");
  PromotionStep step{Kind::begin};
  // The pair may have begun terms that its follower has not seen.
  step.forced = view.forced || view.is_follower;
  step.drill = view.is_follower && view.promotion_blocker == PromotionBlocker::follows;
  return step;
}

}  // namespace

PromotionStep next_step(const PromotionView& view) {
  if (view.stops) return refuse_promotion("This node is restarting: see 'tandemqctl status'.");
  if (!view.leads && !view.begun) return first_step(view);
  if (view.leads && view.serves) return {Kind::done};
  if (!view.refusal.empty())
    return refuse_promotion(fmt::format("The witness does not agree: {}.", view.refusal), true);
  if (view.has_time) return {Kind::wait};
  return refuse_promotion(
      "This node is not the primary yet: the witness has not responded. It becomes primary as soon "
      "as the witness agrees: see 'tandemqctl status --all'.");
}

}  // namespace tandemq::failover
