#include "broker/bridging/site_order.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a message is late if another path has brought a later one of its site and topic") {
  constexpr auto kFast = static_cast<SessionId>(1);
  constexpr auto kSlow = static_cast<SessionId>(2);
  const Instant now{1'000};
  SiteOrder order;
  order.record("500 7 far", "t", kFast, now);
  CHECK(order.is_late("500 6 far near", "t", kSlow, now));
  CHECK_FALSE(order.is_late("500 8 far", "t", kSlow, now));
  CHECK_FALSE(order.is_late("400 1 far", "t", kFast, now));  // Its clock was set back.
  CHECK_FALSE(order.is_late("400 1 far", "u", kSlow, now));
  CHECK_FALSE(order.is_late("400 1 near", "t", kSlow, now));
  CHECK_FALSE(order.is_late("400 1 far", "t", kSlow, now + 601s));
  order.record("9000 1 far", "t", kFast, now);  // Forged.
  CHECK_FALSE(order.is_late("1001 9 far", "t", kSlow, now));
}

}  // namespace tandemq
