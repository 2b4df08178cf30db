// AcceptBudget limits the rate of new connections, so that a connection storm leaves time for the
// open ones. It is a token bucket that holds the connections of 100 ms, and at least one. Pure: the
// caller supplies the time. Owned by Acceptor, and used on its thread.
#pragma once

#include "base/time.hpp"

#include <cstdint>

namespace tandemq {

class AcceptBudget {
 public:
  explicit AcceptBudget(std::uint32_t per_second) { set_rate(per_second); }

  void set_rate(std::uint32_t per_second);  // Sets the rate and fills the bucket. 0 means no limit.
  // Returns the earliest time, `now` or later, at which the next connection may be accepted.
  [[nodiscard]] Instant next_at(Instant now);
  void consume();  // Records an accepted connection.

 private:
  static constexpr std::int64_t kOne = 1'000;  // The number of parts that make one connection.

  std::int64_t rate_ = 0;  // Parts per millisecond, which equals connections per second.
  std::int64_t parts_max_ = kOne;
  std::int64_t parts_ = kOne;
  Instant filled_at_;
};

}  // namespace tandemq
