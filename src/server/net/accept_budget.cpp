#include "server/net/accept_budget.hpp"

#include <algorithm>

namespace tandemq {

void AcceptBudget::set_rate(std::uint32_t per_second) {
  constexpr Milliseconds kBurstTime = 100ms;
  rate_ = per_second;
  parts_max_ = std::max(kOne, rate_ * kBurstTime.count());
  parts_ = parts_max_;
}

Instant AcceptBudget::next_at(Instant now) {
  if (rate_ == 0) return now;
  // One second fills any bucket, and this limit keeps the product from overflowing.
  const Milliseconds elapsed = std::clamp(now - filled_at_, 0ms, 1'000ms);
  filled_at_ = now;
  parts_ = std::min(parts_max_, parts_ + elapsed.count() * rate_);
  return parts_ >= kOne ? now : now + Milliseconds((kOne - parts_ + rate_ - 1) / rate_);
}

void AcceptBudget::consume() {
  if (rate_ > 0) parts_ -= kOne;
}

}  // namespace tandemq
