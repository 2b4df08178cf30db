#include "broker/telemetry/queue_levels.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using Lines = std::vector<std::string>;

namespace {

std::string show(std::int64_t ms) {
  return std::to_string(ms / 1'000);
}

Config ten_at_most() {
  Config config = quiet();
  config.limits.max_queued_messages = 10;
  return config;
}

void sleeper(Fixture& fixture, std::string_view name) {
  Client& client = fixture.join(v5(name, 100'000));
  client.subscribe("t", 1);
  client.lose();
}

// Returns the number of levels that the queues have reached.
std::size_t levels_reached(Fixture& fixture) {
  QueueLevels& levels = fixture.context().telemetry.queue_levels;
  levels.poll(fixture.context(), fixture.now);
  return levels.counts()[0] + levels.counts()[1] + levels.counts()[2];
}

}  // namespace

TEST_CASE("a queue has levels at 50, 80 and 95 percent, and leaves them when it falls") {
  Fixture fixture(ten_at_most());
  sleeper(fixture, "s");
  Client& publisher = fixture.join(v5("p"));
  std::string when;
  for (int i = 1; i <= 15; ++i) {
    publisher.publish("t", "x", 1);
    when += std::to_string(levels_reached(fixture));
  }
  CHECK(when == "000011122333333");
  CHECK(fixture.context().telemetry.queue_levels.counts() == std::array<std::size_t, 3>{1, 1, 1});
  Client& back = fixture.join(v5("s", 100'000));
  for (int i = 0; i < 10; ++i) back.next_acknowledged();
  CHECK(levels_reached(fixture) == 0);
  CHECK(fixture.context().telemetry.queue_levels.counts() == std::array<std::size_t, 3>{});
  back.lose();
  for (int i = 1; i <= 5; ++i) publisher.publish("t", "x", 1);
  CHECK(levels_reached(fixture) == 1);
}

TEST_CASE("a queue that moves about a level stays at it") {
  Config config = quiet();
  config.limits.max_queued_messages = 100;
  config.limits.max_inflight = 1;
  Fixture fixture(config);
  Client& slow = fixture.join(v5("s", 100));
  slow.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 51; ++i) publisher.publish("t", "x", 1);
  CHECK(levels_reached(fixture) == 1);
  for (int i = 0; i < 10; ++i) {
    for (int n = 0; n < 3; ++n) slow.next_acknowledged();
    CHECK(levels_reached(fixture) == 1);
    for (int n = 0; n < 3; ++n) publisher.publish("t", "x", 1);
    CHECK(levels_reached(fixture) == 1);
  }
}

TEST_CASE("the sentence names the session, how full it is, since when, and when it will be full") {
  Fixture fixture(ten_at_most());
  sleeper(fixture, "meter");
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 5; ++i) {
    fixture.advance(2s);
    publisher.publish("t", "x", 1);
    levels_reached(fixture);
  }
  fixture.advance(2s);
  const Session& session = *fixture.state().find_session("meter");
  CHECK(
      describe_queue(inspect_queue(fixture.context(), session, fixture.now), show) ==
      "the queue of 'meter' is 50 % full (5 messages, 10 bytes); the client has been offline since "
      "1700000000; it grows by 1800 messages an hour and is full in about 10 seconds; a full queue "
      "loses its oldest messages (queue_full = drop_oldest)");
}

TEST_CASE("the fullest queues come first, and a session that ends is forgotten") {
  Fixture fixture(ten_at_most());
  Client& publisher = fixture.join(v5("p"));
  sleeper(fixture, "a");
  for (int i = 0; i < 3; ++i) publisher.publish("t", "x", 1);
  sleeper(fixture, "b");
  for (int i = 0; i < 5; ++i) publisher.publish("t", "x", 1);
  const auto fullest = list_fullest_queues(fixture.context(), fixture.now, 5);
  REQUIRE(fullest.size() == 2);
  CHECK(fullest[0].client_id == "a");
  CHECK(fullest[0].percent == 80);
  CHECK(fullest[1].percent == 50);
  CHECK(list_fullest_queues(fixture.context(), fixture.now, 1).size() == 1);
  fixture.join(v5("a", 0, true));
  CHECK(fixture.context().telemetry.queue_levels.counts() == std::array<std::size_t, 3>{1, 0, 0});
  CHECK(levels_reached(fixture) == 1);
}

TEST_CASE("a broker that starts with a queue that is nearly full says so") {
  Fixture fixture(ten_at_most());
  sleeper(fixture, "s");
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 9; ++i) publisher.publish("t", "x", 1);
  fixture.restart();
  CHECK(fixture.context().telemetry.queue_levels.filling().size() == 1);
}

TEST_CASE("a queue that is full or idle does not grow") {
  Fixture fixture(ten_at_most());
  sleeper(fixture, "meter");
  Client& publisher = fixture.join(v5("p"));
  const auto per_hour = [&] {
    return inspect_queue(fixture.context(), *fixture.state().find_session("meter"), fixture.now)
        .per_hour;
  };
  for (int i = 0; i < 5; ++i) publisher.publish("t", "x", 1);
  fixture.advance(1s);
  CHECK(per_hour() > 0);
  fixture.advance(20s);
  CHECK(per_hour() == 0);
  for (int i = 0; i < 5; ++i) publisher.publish("t", "x", 1);
  CHECK(per_hour() == 0);
}
