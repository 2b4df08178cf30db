#include "failover/probes/gateway_record.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("answers without a gap make one time in which there was a network") {
  GatewayRecord record(100ms);
  CHECK(record.since().is_never());
  record.on_response(1, Instant{1'000});
  CHECK(record.since() == Instant{1'000});
  record.on_response(5, Instant{1'100});
  record.on_response(9, Instant{1'200});
  CHECK(record.responded_at() == Instant{1'200});
  CHECK(record.since() == Instant{1'000});
  record.on_response(13, Instant{1'301});
  CHECK(record.since() == Instant{1'301});
  CHECK(record.responded_at() == Instant{1'301});
}

TEST_CASE("several gateways are one, and a late answer fills no gap") {
  GatewayRecord record(100ms);
  record.on_response(1, Instant{1'000});
  record.on_response(1, Instant{1'000});
  record.on_response(7, Instant{1'150});
  record.on_response(4, Instant{1'075});
  CHECK(record.responded_at() == Instant{1'150});
  CHECK(record.since() == Instant{1'150});
}

TEST_CASE("a pause in which no ping was sent is no gap") {
  GatewayRecord record(100ms);
  record.on_response(1, Instant{1'000});
  record.on_response(2, Instant{5'000});
  CHECK(record.since() == Instant{1'000});
}
