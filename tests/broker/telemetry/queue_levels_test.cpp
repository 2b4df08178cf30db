#include "broker/telemetry/queue_levels.hpp"

#include "tests/broker/lab.hpp"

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

void sleeper(Lab& lab, std::string_view name) {
  Client& client = lab.join(v5(name, 100'000));
  client.subscribe("t", 1);
  client.lose();
}

// Returns the number of levels that the queues have reached.
std::size_t levels_reached(Lab& lab) {
  QueueLevels& levels = lab.context().telemetry.queue_levels;
  levels.poll(lab.context(), lab.now);
  return levels.counts()[0] + levels.counts()[1] + levels.counts()[2];
}

}  // namespace

TEST_CASE("a queue has levels at 50, 80 and 95 percent, and leaves them when it falls") {
  Lab lab(ten_at_most());
  sleeper(lab, "s");
  Client& publisher = lab.join(v5("p"));
  std::string when;
  for (int i = 1; i <= 15; ++i) {
    publisher.publish("t", "x", 1);
    when += std::to_string(levels_reached(lab));
  }
  CHECK(when == "000011122333333");
  CHECK(lab.context().telemetry.queue_levels.counts() == std::array<std::size_t, 3>{1, 1, 1});
  Client& back = lab.join(v5("s", 100'000));
  for (int i = 0; i < 10; ++i) back.next_acknowledged();
  CHECK(levels_reached(lab) == 0);
  CHECK(lab.context().telemetry.queue_levels.counts() == std::array<std::size_t, 3>{});
  back.lose();
  for (int i = 1; i <= 5; ++i) publisher.publish("t", "x", 1);
  CHECK(levels_reached(lab) == 1);
}

TEST_CASE("a queue that moves about a level stays at it") {
  Config config = quiet();
  config.limits.max_queued_messages = 100;
  config.limits.max_inflight = 1;
  Lab lab(config);
  Client& slow = lab.join(v5("s", 100));
  slow.subscribe("t", 1);
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 51; ++i) publisher.publish("t", "x", 1);
  CHECK(levels_reached(lab) == 1);
  for (int i = 0; i < 10; ++i) {
    for (int n = 0; n < 3; ++n) slow.next_acknowledged();
    CHECK(levels_reached(lab) == 1);
    for (int n = 0; n < 3; ++n) publisher.publish("t", "x", 1);
    CHECK(levels_reached(lab) == 1);
  }
}

TEST_CASE("the sentence names the session, how full it is, since when, and when it will be full") {
  Lab lab(ten_at_most());
  sleeper(lab, "meter");
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 5; ++i) {
    lab.advance(2s);
    publisher.publish("t", "x", 1);
    levels_reached(lab);
  }
  lab.advance(2s);
  const Session& session = *lab.state().find_session("meter");
  CHECK(
      describe_queue(inspect_queue(lab.context(), session, lab.now), show) ==
      "the queue of 'meter' is 50 % full (5 messages, 10 bytes); the client has been offline since "
      "1700000000; it grows by 1800 messages an hour and is full in about 10 seconds; a full queue "
      "loses its oldest messages (queue_full = drop_oldest)");
}

TEST_CASE("the fullest queues come first, and a session that ends is forgotten") {
  Lab lab(ten_at_most());
  Client& publisher = lab.join(v5("p"));
  sleeper(lab, "a");
  for (int i = 0; i < 3; ++i) publisher.publish("t", "x", 1);
  sleeper(lab, "b");
  for (int i = 0; i < 5; ++i) publisher.publish("t", "x", 1);
  const auto fullest = list_fullest_queues(lab.context(), lab.now, 5);
  REQUIRE(fullest.size() == 2);
  CHECK(fullest[0].client_id == "a");
  CHECK(fullest[0].percent == 80);
  CHECK(fullest[1].percent == 50);
  CHECK(list_fullest_queues(lab.context(), lab.now, 1).size() == 1);
  lab.join(v5("a", 0, true));
  CHECK(lab.context().telemetry.queue_levels.counts() == std::array<std::size_t, 3>{1, 0, 0});
  CHECK(levels_reached(lab) == 1);
}

TEST_CASE("a broker that starts with a queue that is nearly full says so") {
  Lab lab(ten_at_most());
  sleeper(lab, "s");
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 9; ++i) publisher.publish("t", "x", 1);
  lab.restart();
  CHECK(lab.context().telemetry.queue_levels.filling().size() == 1);
}

TEST_CASE("a queue that is full or idle does not grow") {
  Lab lab(ten_at_most());
  sleeper(lab, "meter");
  Client& publisher = lab.join(v5("p"));
  const auto per_hour = [&] {
    return inspect_queue(lab.context(), *lab.state().find_session("meter"), lab.now).per_hour;
  };
  for (int i = 0; i < 5; ++i) publisher.publish("t", "x", 1);
  lab.advance(1s);
  CHECK(per_hour() > 0);
  lab.advance(20s);
  CHECK(per_hour() == 0);
  for (int i = 0; i < 5; ++i) publisher.publish("t", "x", 1);
  CHECK(per_hour() == 0);
}
