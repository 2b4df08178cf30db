#include "base/time.hpp"

#include <chrono>
#include <cstdint>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("an instant moves by milliseconds and by coarser units") {
  constexpr Instant kStart{1000};
  CHECK(kStart + 5ms == Instant{1005});
  CHECK(kStart + 5s == Instant{6000});
  CHECK(kStart + 1h == Instant{3'601'000});
  CHECK(kStart - 5ms == Instant{995});
  CHECK(kStart - 1s == Instant{0});
  CHECK(kStart < kStart + 1ms);
  CHECK((kStart + 2s) - kStart == 2000ms);
  CHECK(kStart - (kStart + 2s) == -2000ms);
}

TEST_CASE("an instant advances in place") {
  Instant at{1000};
  CHECK((at += 2s) == Instant{3000});
  CHECK((at += Seconds::max()).is_never());
}

TEST_CASE("a reading of a clock becomes an instant, and a duration becomes seconds") {
  CHECK(to_instant(std::chrono::sys_time<Microseconds>(2'999us)) == Instant{2});
  CHECK(to_seconds(1'500ms) == 1.5);
  CHECK(to_seconds(-2min) == -120);
}

TEST_CASE("an instant that would overflow is never") {
  CHECK((Instant{1000} + Milliseconds::max()).is_never());
  CHECK((Instant{1000} + Milliseconds(INT64_MAX - 1000)).is_never());
  CHECK_FALSE((Instant{1000} + Milliseconds(INT64_MAX - 1001)).is_never());
  CHECK((Instant{0} + Seconds::max()).is_never());
  CHECK((Instant{0} + Seconds(INT64_MAX / 1000 + 1)).is_never());
  CHECK_FALSE((Instant{0} + Seconds(INT64_MAX / 1000)).is_never());
}

TEST_CASE("never stays never, however far one goes from it") {
  CHECK((Instant::never() + 1ms).is_never());
  CHECK((Instant::never() + 1s).is_never());
  CHECK((Instant::never() - 1ms).is_never());
  CHECK(Instant::never() > Instant{INT64_MAX - 1});
}

TEST_CASE("an instant before the epoch can be moved without overflow") {
  CHECK(Instant{-5} + 10ms == Instant{5});
  CHECK(Instant{-5} + Milliseconds::max() == Instant{INT64_MAX - 5});
}

}  // namespace tandemq
