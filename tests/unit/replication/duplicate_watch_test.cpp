#include "replication/duplicate_watch.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr Instant kFirstCall{100'000};

auto call(DuplicateWatch& watch, std::uint64_t incarnation, std::optional<Instant> heard_at,
          Instant now, bool leads = true) {
  Hello hello;
  hello.incarnation = incarnation;
  return watch.on_hello(hello, "192.0.2.3:4711", heard_at, leads, now);
}

}  // namespace

TEST_CASE("a restarted peer waits only until its old link has ended, and is not reported") {
  DuplicateWatch watch;
  for (Instant now = kFirstCall; now < kFirstCall + 20s; now = now + 250ms) {
    CHECK(call(watch, 1, kFirstCall, now).value().empty());
    CHECK(watch.duplicate(now).empty());
  }
  CHECK_FALSE(call(watch, 1, std::nullopt, kFirstCall + 20s).has_value());
}

TEST_CASE("a caller is a duplicate if the link stays alive, and only a primary outdates it") {
  for (const bool leads : {false, true}) {
    DuplicateWatch watch;
    const Instant later = kFirstCall + 1s;
    CHECK(call(watch, 1, kFirstCall, kFirstCall, leads).value().empty());
    CHECK(call(watch, 2, later, later, leads).value().empty());
    const std::vector<Frame> frames = call(watch, 1, later, later, leads).value();
    REQUIRE_FALSE(frames.empty());
    CHECK(std::holds_alternative<Outdated>(frames.front()) == leads);
    CHECK(std::get<Refused>(frames.back()).why == Refused::Why::busy);
    CHECK(watch.duplicate(later) == "192.0.2.3");
    CHECK(watch.duplicate(later + 10s).empty());
  }
}

TEST_CASE("a known duplicate is refused while the real node is away") {
  DuplicateWatch watch;
  CHECK_FALSE(call(watch, kDuplicateIncarnation, std::nullopt, kFirstCall).value().empty());
  CHECK(watch.duplicate(kFirstCall) == "192.0.2.3");
}

}  // namespace tandemq
