#include "broker/messages/memory_pressure.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <vector>

using namespace tandemq;

namespace {

constexpr std::uint64_t kMemoryMax = 1'000'000;

PublisherLoad load_of(std::uint32_t number, std::uint64_t bytes) {
  return {static_cast<ConnectionId>(number), bytes};
}

std::vector<ConnectionId> connections(std::initializer_list<std::uint32_t> numbers) {
  std::vector<ConnectionId> all;
  for (const std::uint32_t number : numbers) all.push_back(static_cast<ConnectionId>(number));
  return all;
}

// Percent of what there may be.
void use_memory(Fixture& fixture, std::uint64_t percent) {
  fixture.primary().broker().check_memory(percent * 10'000, 1'000'000, fixture.now,
                                          fixture.primary().effects());
  fixture.settle();
}

}  // namespace

TEST_CASE("the pressure rises and falls in steps, each with a gap between them") {
  struct Row {
    std::uint64_t percent;
    Pressure pressure;
    bool measures;
  };
  constexpr Row kRows[] = {
      {10, Pressure::none, false},       {69, Pressure::none, false},
      {70, Pressure::none, true},        {79, Pressure::none, true},
      {80, Pressure::publishers, true},  {76, Pressure::publishers, true},
      {89, Pressure::publishers, true},  {90, Pressure::connections, true},
      {86, Pressure::connections, true}, {84, Pressure::publishers, true},
      {88, Pressure::publishers, true},  {150, Pressure::connections, true},
      {74, Pressure::none, true},        {79, Pressure::none, true},
      {95, Pressure::connections, true}, {60, Pressure::none, false},
  };
  MemoryPressure memory;
  for (const Row& row : kRows) {
    CAPTURE(row.percent);
    const Pressure before = memory.pressure();
    CHECK(memory.update(row.percent * kMemoryMax / 100, kMemoryMax) == (before != row.pressure));
    CHECK(memory.pressure() == row.pressure);
    CHECK(memory.measures() == row.measures);
  }
  CHECK(memory.max_bytes() == kMemoryMax);
}

TEST_CASE("without a limit there is no pressure, and taking it away ends it") {
  MemoryPressure memory;
  CHECK_FALSE(memory.update(UINT64_MAX, 0));
  CHECK(memory.update(kMemoryMax, kMemoryMax));
  CHECK(memory.refuses_connections());
  CHECK(memory.update(kMemoryMax, 0));
  CHECK(memory.pressure() == Pressure::none);
  CHECK_FALSE(memory.measures());
}

TEST_CASE("the heaviest are those that sent half of it, and as few as possible") {
  CHECK(heaviest({load_of(1, 10), load_of(2, 50), load_of(3, 40)}, kMemoryMax) == connections({2}));
  CHECK(heaviest({load_of(1, 10), load_of(2, 40), load_of(3, 40)}, kMemoryMax) ==
        connections({2, 3}));
  CHECK(heaviest({load_of(1, 5), load_of(2, 5), load_of(3, 5), load_of(4, 5)}, kMemoryMax) ==
        connections({1, 2}));
  CHECK(heaviest({load_of(7, 10)}, kMemoryMax) == connections({7}));
  CHECK(heaviest({load_of(7, 0), load_of(8, 0)}, kMemoryMax).empty());
  CHECK(heaviest({}, kMemoryMax).empty());
}

TEST_CASE("nobody is heavy if all together are negligible") {
  CHECK(heaviest({load_of(1, 4), load_of(2, 5)}, kMemoryMax).empty());
  CHECK(heaviest({load_of(1, 4), load_of(2, 6)}, kMemoryMax) == connections({2}));
  CHECK(heaviest({load_of(1, 1)}, 0) == connections({1}));
}

TEST_CASE("when memory is short, who publishes most is not read from, until there is room") {
  Fixture fixture;
  Client& heavy = fixture.join(v5("heavy"));
  Client& light = fixture.join(v311("light"));
  use_memory(fixture, 72);
  heavy.publish("t", std::string(1'000, 'x'));
  light.publish("t", "x");
  use_memory(fixture, 79);
  CHECK(heavy.is_read());
  heavy.publish("t", std::string(1'000, 'x'));
  light.publish("t", "x");
  use_memory(fixture, 80);
  CHECK_FALSE(heavy.is_read());
  CHECK(light.is_read());
  CHECK(fixture.context().telemetry.limit_hits.count(Limit::memory_publishers) == 1);
  use_memory(fixture, 76);
  CHECK_FALSE(heavy.is_read());
  use_memory(fixture, 74);
  CHECK(heavy.is_read());
}

TEST_CASE("a publisher that is held for memory and has much parked is read from after both") {
  Config config = quiet();
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::block;
  Fixture fixture(config);
  Client& receiver = fixture.join(v5("r", 1'000));
  receiver.subscribe("t", 1);
  receiver.lose();
  Client& publisher = fixture.join(v5("p"));
  use_memory(fixture, 75);
  publisher.publish("t", "1234567890", 1);
  use_memory(fixture, 80);
  publisher.send(message("t", "2", 1, 2));
  publisher.send(message("t", std::string(70'000, 'x'), 1, 3));
  CHECK_FALSE(publisher.is_read());
  use_memory(fixture, 81);
  use_memory(fixture, 50);
  CHECK_FALSE(publisher.is_read());
  Client& back = fixture.join(v5("r", 1'000));
  CHECK(back.next_acknowledged() == "t 1234567890 q1 #1");
  CHECK(publisher.is_read());
}

TEST_CASE("who is held does not lose its keep-alive, and one that goes is forgotten") {
  Fixture fixture;
  mqtt::Connect packet = v5("a");
  packet.keep_alive_s = 10;
  Client& patient = fixture.join(std::move(packet));
  Client& gone = fixture.join(v5("b"));
  use_memory(fixture, 75);
  patient.publish("t", "12345");
  gone.publish("t", "12345");
  use_memory(fixture, 80);
  CHECK_FALSE(patient.is_read());
  CHECK(gone.is_read());
  gone.publish("t", "1234567890");
  use_memory(fixture, 80);
  CHECK_FALSE(gone.is_read());
  CHECK(fixture.context().backpressure.held.size() == 2);
  gone.lose();
  CHECK(fixture.context().backpressure.held.size() == 1);
  fixture.advance(100s);
  CHECK_FALSE(patient.closed());
  use_memory(fixture, 50);
  CHECK(patient.is_read());
  CHECK(fixture.context().backpressure.held.empty());
  fixture.advance(16s);
  CHECK(patient.closed());
}

TEST_CASE("what was sent long ago is not held against anybody") {
  Fixture fixture;
  Client& once = fixture.join(v5("once"));
  Client& now = fixture.join(v5("now"));
  once.publish("t", std::string(100'000, 'x'));
  use_memory(fixture, 85);
  CHECK(once.is_read());
  now.publish("t", std::string(100, 'x'));
  use_memory(fixture, 85);
  CHECK(once.is_read());
  CHECK_FALSE(now.is_read());
}
