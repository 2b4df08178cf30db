#include "replication/standby_link.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Instant kNow{1'000'000};

StandbyLink connected(std::uint32_t heartbeat_ms) {
  ReplicationConfig config;
  config.timeout_ms = 2'000;
  config.heartbeat_ms = heartbeat_ms;
  StandbyLink link(config);
  link.begin(Hello{}, kNow);
  return link;
}

}  // namespace

TEST_CASE("the answer to a Ping is a promise from the time when that was sent") {
  StandbyLink link = connected(100);
  for (int i = 1; i <= 3; ++i)
    CHECK(link.ping(7, true, kNow.plus_ms(i)) == Ping{7, true, static_cast<std::uint64_t>(i)});
  CHECK(link.promised_at() == Instant{});
  link.answered(0);
  CHECK(link.promised_at() == Instant{});
  link.answered(2);
  CHECK(link.promised_at() == kNow.plus_ms(2));
  CHECK(link.has_sent(3));
  CHECK_FALSE(link.has_sent(4));
  link.begin(Hello{}, kNow.plus_ms(9));
  CHECK_FALSE(link.has_sent(1));
  link.answered(3);  // Nothing was asked on this connection.
  CHECK(link.promised_at() == kNow.plus_ms(2));
}

TEST_CASE("a Ping follows each heartbeat.interval_ms, and four at least within the time-out") {
  CHECK(connected(100).next_ping_at() == kNow.plus_ms(100));
  CHECK(connected(5'000).next_ping_at() == kNow.plus_ms(500));
}
