#include "bridge/bridge_pauses.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr Milliseconds kPauseMin = 1s;
constexpr Milliseconds kPauseMax = 60s;
constexpr Milliseconds kRefusedPauseMin = 60s;
constexpr Milliseconds kRefusedPauseMax = 15min;
constexpr Milliseconds kTakenOverMin = 15s;  // Doubled: two of them end each other's links.
constexpr Milliseconds kSkipCost = 2s;
constexpr std::int64_t kSkipsInARow = 60;

}  // namespace

void BridgePauses::note_end(const BridgeProtocol::End& end, bool lasted) {
  if (lasted || (end.proved && !end.taken_over)) pause_ = 0ms;
  if (end.taken_over) pause_ = std::max(pause_, kTakenOverMin);
}

Milliseconds BridgePauses::next_pause(bool refused) {
  pause_ = refused ? std::clamp(pause_ * 2, kRefusedPauseMin, kRefusedPauseMax)
                   : std::clamp(pause_ * 2, kPauseMin, kPauseMax);
  return pause_;
}

bool BridgePauses::skip_pause(Instant now) {
  if (skips_repaid_at_ - now > (kSkipsInARow - 1) * kSkipCost) return false;
  skips_repaid_at_ = std::max(skips_repaid_at_, now) + kSkipCost;
  return true;
}

}  // namespace tandemq
