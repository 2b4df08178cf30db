// Lifetime is the period in which a certificate or a revocation list is valid. This header also has
// the one rule for when its end is worth a warning. Plain values; any thread.
#pragma once

#include "base/time.hpp"

#include <algorithm>

namespace tandemq {

// Returns how long before the end of a lifetime its renewal is due: 14 days, but at most a quarter
// and at least a thirtieth of the lifetime. ACME clients renew earlier, with a third left.
constexpr Milliseconds renewal_period(Milliseconds lifetime) {
  return std::min(lifetime / 4, std::max<Milliseconds>(Days(14), lifetime / 30));
}

// Both times are on the wall clock.
struct Lifetime {
  Instant from{};
  Instant until = Instant::never();

  // Returns the time from which the renewal is due.
  [[nodiscard]] constexpr Instant due_at() const {
    return until.is_never() ? until : until - renewal_period(until - from);
  }
};

}  // namespace tandemq
