#include "bridge/bridge_pauses.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::int64_t kPauseMin_ms = 1'000;
constexpr std::int64_t kPauseMax_ms = 60'000;
constexpr std::int64_t kRefusedMin_ms = 60'000;
constexpr std::int64_t kRefusedMax_ms = 900'000;
constexpr std::int64_t kTakenOverMin_ms = 15'000;  // Doubled: two of them end each other's links.
constexpr std::int64_t kSkipCost_ms = 2'000;
constexpr std::int64_t kSkipsInARow = 60;

}  // namespace

void BridgePauses::note_end(const BridgeProtocol::End& end, bool lasted) {
  if (lasted || (end.proved && !end.taken_over)) pause_ms_ = 0;
  if (end.taken_over) pause_ms_ = std::max(pause_ms_, kTakenOverMin_ms);
}

std::int64_t BridgePauses::next_ms(bool refused) {
  pause_ms_ = refused ? std::clamp(pause_ms_ * 2, kRefusedMin_ms, kRefusedMax_ms)
                      : std::clamp(pause_ms_ * 2, kPauseMin_ms, kPauseMax_ms);
  return pause_ms_;
}

bool BridgePauses::skip_pause(Instant now) {
  if (ms_between(now, skips_repaid_at_) > (kSkipsInARow - 1) * kSkipCost_ms) return false;
  skips_repaid_at_ = std::max(skips_repaid_at_, now).plus_ms(kSkipCost_ms);
  return true;
}

}  // namespace tandemq
