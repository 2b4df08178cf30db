#include "bridge/bridge_backoff.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr Milliseconds kDelayMin = 1s;
constexpr Milliseconds kDelayMax = 60s;
constexpr Milliseconds kRefusedDelayMin = 60s;
constexpr Milliseconds kRefusedDelayMax = 15min;
constexpr Milliseconds kTakenOverMin = 15s;  // Two clients with one id keep evicting each other.
constexpr Milliseconds kSkipCost = 2s;
constexpr std::int64_t kSkipsInARow = 60;

}  // namespace

void BridgeBackoff::record_end(const BridgeProtocol::End& end, bool was_stable) {
  if (was_stable || (end.made_progress && !end.taken_over)) delay_ = 0ms;
  if (end.taken_over) delay_ = std::max(delay_, kTakenOverMin);
}

Milliseconds BridgeBackoff::next_delay(bool refused) {
  delay_ = refused ? std::clamp(delay_ * 2, kRefusedDelayMin, kRefusedDelayMax)
                   : std::clamp(delay_ * 2, kDelayMin, kDelayMax);
  return delay_;
}

bool BridgeBackoff::skip_delay(Instant now) {
  if (skips_repaid_at_ - now > (kSkipsInARow - 1) * kSkipCost) return false;
  skips_repaid_at_ = std::max(skips_repaid_at_, now) + kSkipCost;
  return true;
}

}  // namespace tandemq
