#include "pair/listener_trial.hpp"

namespace tandemq {
namespace {

constexpr Milliseconds kTryListenersEvery = 1s;

}  // namespace

void ListenerTrial::look(Instant now) {
  if (now - tried_at_ >= kTryListenersEvery) try_now(now);
}

void ListenerTrial::try_now(Instant now) {
  tried_at_ = now;
  const std::string before = std::exchange(blocker_, callbacks_.try_listeners());
  if (before == blocker_) return;
  if (blocker_.empty())
    return callbacks_.changed({failover::Severity::info, "this node could serve clients now"});
  callbacks_.changed({failover::Severity::error,
                      "this node could not serve clients, so it does not lead: " + blocker_});
}

}  // namespace tandemq
