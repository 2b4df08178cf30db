// KeySchedule decides when to fetch an identity provider's keys (docs/guides/jwt.md). Pure; owned
// by ProviderKeys, core thread.
#pragma once

#include "base/time.hpp"

#include <string>

namespace tandemq {

struct KeySchedule {
  static constexpr Milliseconds kIntervalMin = 5s;
  static constexpr Milliseconds kIntervalMax = 1min;

  std::string source;         // The provider of the last fetch.
  Instant began_at;           // The start of the last fetch.
  bool is_requested = false;  // Whether a reload or a failure has since asked for another fetch.

  // `missed_at` is the arrival of the newest login whose token has an unknown kid.
  [[nodiscard]] bool is_due(const std::string& provider, Instant missed_at, Instant now) const {
    const bool is_urgent = is_requested || missed_at >= began_at;
    return provider != source || now >= began_at + (is_urgent ? kIntervalMin : kIntervalMax);
  }
};

}  // namespace tandemq
