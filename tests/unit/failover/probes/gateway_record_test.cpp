#include "failover/probes/gateway_record.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

void reply_at_once(GatewayRecord& record, std::uint64_t number, Instant at) {
  record.on_response(number, at, number, at);
}

}  // namespace

TEST_CASE("answers without a gap make one time in which there was a network") {
  GatewayRecord record(100ms);
  CHECK(record.since().is_never());
  reply_at_once(record, 1, Instant{1'000});
  CHECK(record.since() == Instant{1'000});
  reply_at_once(record, 5, Instant{1'100});
  reply_at_once(record, 9, Instant{1'200});
  CHECK(record.responded_at() == Instant{1'200});
  CHECK(record.since() == Instant{1'000});
  reply_at_once(record, 13, Instant{1'301});
  CHECK(record.since() == Instant{1'301});
  CHECK(record.responded_at() == Instant{1'301});
}

TEST_CASE("several gateways are one, and a late answer fills no gap") {
  GatewayRecord record(100ms);
  reply_at_once(record, 1, Instant{1'000});
  reply_at_once(record, 1, Instant{1'000});
  reply_at_once(record, 7, Instant{1'150});
  record.on_response(4, Instant{1'075}, 7, Instant{1'160});
  CHECK(record.responded_at() == Instant{1'150});
  CHECK(record.since() == Instant{1'150});
}

TEST_CASE("a pause in which no ping was sent is no gap") {
  GatewayRecord record(100ms);
  reply_at_once(record, 1, Instant{1'000});
  reply_at_once(record, 2, Instant{5'000});
  CHECK(record.since() == Instant{1'000});
}

TEST_CASE("a pause between a ping and the reading of its reply is no gap") {
  GatewayRecord record(100ms);
  reply_at_once(record, 1, Instant{1'000});
  record.on_response(2, Instant{1'025}, 2, Instant{5'000});
  CHECK(record.since() == Instant{1'000});
}

// Linux 7.3 held pings for up to 1,017 ms after a veth had lost its carrier for 0.9 s.
TEST_CASE("an outage is a gap whether its pings are lost, or are held and answered afterwards") {
  constexpr Milliseconds kGap = 400ms;
  const auto sent_at = [](std::uint64_t number) {
    return Instant{1'000 + 100 * static_cast<std::int64_t>(number)};
  };
  for (std::uint64_t last = 2; last < 40; ++last)  // The last ping of the outage.
    for (std::uint64_t first_held = 2; first_held <= last; ++first_held) {
      CAPTURE(last);
      CAPTURE(first_held);
      GatewayRecord record(kGap);
      reply_at_once(record, 1, sent_at(1));
      const Instant back_at = sent_at(last) + 50ms;
      for (std::uint64_t held = first_held; held <= last; ++held)
        record.on_response(held, sent_at(held), last, back_at);
      reply_at_once(record, last + 1, sent_at(last + 1));
      CHECK(record.since() == (back_at - sent_at(1) > kGap ? back_at : sent_at(1)));
    }
}

TEST_CASE("a gateway that answers every ping leaves no gap, however slow it is") {
  constexpr Milliseconds kInterval = 100ms;
  for (Milliseconds delay = 0ms; delay < 1s; delay += 10ms) {
    CAPTURE(delay.count());
    GatewayRecord record(400ms);
    const auto sent_meanwhile = static_cast<std::uint64_t>(delay / kInterval);
    Instant sent_at{1'000};
    for (std::uint64_t number = 1; number < 30; ++number, sent_at += kInterval)
      record.on_response(number, sent_at, number + sent_meanwhile, sent_at + delay);
    CHECK(record.since() == Instant{1'000} + delay);
  }
}
