#include "broker/diagnostics/problem_watch.hpp"

#include "tests/unit/broker/fixture.hpp"

namespace tandemq {
namespace {

std::vector<std::string> findings(Fixture& fixture, ProblemWatch& watch) {
  watch.poll(fixture.context(), fixture.now);
  std::vector<std::string> all;
  for (const Problem& problem : fixture.context().telemetry.notes.problems.list())
    all.push_back(problem.subject + ": " + finding_of(problem));
  return all;
}

using Lines = std::vector<std::string>;

Config blocking_packing() {
  Config config = quiet();
  config.limits.max_queued_messages = 2;
  config.queue_full.rules = {{QueueFull::block, "packing/#"}};
  return config;
}

void fill_laptop(Fixture& fixture, const std::string& topic) {
  Client& laptop = fixture.join(v5("laptop", 1'000'000));
  laptop.subscribe("#", 1);
  laptop.lose();
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 2; ++i) publisher.publish(topic, "x", 1);
}

}  // namespace

TEST_CASE("a full queue names the client that is away, and the publishers that it holds up") {
  for (const QueueFull policy : {QueueFull::block, QueueFull::reject}) {
    Config config = quiet();
    config.limits.max_queued_messages = 2;
    config.queue_full.usual = policy;
    Fixture fixture(config);
    ProblemWatch watch;
    Client& laptop = fixture.join(v5("old-laptop", 1'000'000));
    laptop.subscribe("hall/#", 1);
    laptop.lose();
    fixture.advance(7'200s);
    Client& publisher = fixture.join(v5("plc-b"));
    for (std::uint16_t i = 1; i <= 3; ++i) publisher.send(message("hall/1", "x", 1, i));
    CHECK(findings(fixture, watch) ==
          Lines{"old-laptop: Its queue is full: away for 2 hours, 2 messages wait; plc-b cannot "
                "publish.",
                "plc-b: Cannot publish to 'hall/1', because the queue of 'old-laptop' is full."});
    CHECK(first_of_each_kind(fixture.context().telemetry.notes.problems.list()).size() == 1);
  }
}

TEST_CASE("a queue that will be full within the hour is a problem, by messages or by bytes") {
  for (const bool by_bytes : {false, true}) {
    Config config = quiet();
    if (by_bytes) config.limits.max_queued_bytes = 2 * 233;
    if (!by_bytes) config.limits.max_queued_messages = 233;
    Fixture fixture(config);
    ProblemWatch watch;
    Client& historian = fixture.join(v5("historian", 1'000'000));
    historian.subscribe("t", 1);
    historian.lose();
    Client& publisher = fixture.join(v5("p"));
    for (int i = 0; i < 20; ++i) {
      watch.poll(fixture.context(), fixture.now);
      fixture.advance(10s);
      publisher.publish("t", "x", 1);
    }
    CHECK(findings(fixture, watch) ==
          Lines{"historian: Its queue is filling up: away for 3 minutes, "
                "20 messages wait (8 %), full in about 35 minutes."});
  }
}

TEST_CASE("a queue that loses large messages is full, whatever its level") {
  Config config = quiet();
  config.limits.max_queued_bytes = 1'000;
  Fixture fixture(config);
  ProblemWatch watch;
  fill_laptop(fixture, "t");
  fixture.join(v5("camera")).publish("t", std::string(600, 'x'), 1);
  CHECK(findings(fixture, watch).empty());
  fixture.join(v5("scanner")).publish("t", std::string(600, 'x'), 1);
  CHECK(findings(fixture, watch) == Lines{"laptop: Its queue is full: it has lost messages."});
}

TEST_CASE("a device that reconnects every 45 s flaps, unless it only wakes to publish") {
  for (const bool is_orderly : {false, true}) {
    for (const Seconds life : {1s, 44s}) {
      Fixture fixture;
      for (int i = 0; i < 6; ++i) {
        Client& device = fixture.join(v5("device"));
        fixture.advance(life);
        if (is_orderly) device.send(mqtt::Disconnect{});
        if (!is_orderly) device.lose();
        fixture.advance(45s - life);
      }
      CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::flapping, "device") ==
            (!is_orderly || life > 1s));
    }
  }
}

TEST_CASE("a shortage of memory is a problem") {
  Fixture fixture;
  ProblemWatch watch;
  fixture.join(v5("c")).subscribe("t");
  static_cast<void>(fixture.context().backpressure.memory.update(100, 100));
  const Lines lines = findings(fixture, watch);
  REQUIRE(lines.size() == 2);
  CHECK(lines[0].ends_with("Its memory is short, so it refuses new clients."));
  CHECK(lines[1].ends_with("over a fifth of memory.max_bytes."));
}

TEST_CASE("a topic that no client gets is a problem if a subscription nearly matches") {
  Fixture fixture;
  ProblemWatch watch;
  fixture.join(v5("hmi-1")).subscribe("Hall/+/temp");
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("hall/3/temp", "21");
  publisher.publish("log/3", "nobody wants it");
  CHECK(findings(fixture, watch) == Lines{"hmi-1: Does not get 'hall/3/temp': its subscription "
                                          "'Hall/+/temp' differs in upper case."});
}

TEST_CASE("a client that confirms nothing is a problem after a minute") {
  Config config = quiet();
  config.limits.max_inflight = 1;
  Fixture fixture(config);
  ProblemWatch watch;
  Client& hangs = fixture.join(v5("hangs"));
  hangs.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 1);
  CHECK(findings(fixture, watch).empty());
  fixture.advance(59s);
  CHECK(findings(fixture, watch).empty());
  fixture.advance(1s);
  CHECK(findings(fixture, watch) ==
        Lines{"hangs: Is connected, but has not acknowledged a message for 1 minute; 2 messages "
              "wait."});
}

TEST_CASE("connections are a problem before they run out") {
  Config config = quiet();
  config.node_id = "a";
  config.limits.max_connections = 20;
  Fixture fixture(config);
  ProblemWatch watch;
  for (int i = 0; i < 16; ++i) fixture.join(v5("c" + std::to_string(i)));
  CHECK(findings(fixture, watch).empty());
  fixture.join(v5("one-more"));
  CHECK(findings(fixture, watch) ==
        Lines{"a: 17 of 20 possible clients are connected; when the limit is reached, new ones are "
              "refused."});
}

TEST_CASE("a client that cannot take the messages of its subscription is a problem") {
  Fixture fixture;
  ProblemWatch watch;
  fixture.join(with(v5("display"), mqtt::PropertyId::maximum_packet_size, 100U))
      .subscribe("recipes/#", 1);
  fixture.join(v5("p")).publish("recipes/1", std::string(200, 'x'), 1);
  CHECK(findings(fixture, watch) ==
        Lines{"display: Does not get messages on 'recipes/1', because they are larger than it "
              "accepts (Maximum Packet Size)."});
}

TEST_CASE("what is dropped and which limit is reached are problems of the client") {
  Fixture fixture;
  ProblemWatch watch;
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("a/#", "x", 1);
  fixture.context().telemetry.limit_hits.add(Limit::message_rate, "p");
  fixture.context().telemetry.limit_hits.add(Limit::message_rate, "p");
  const Lines all = findings(fixture, watch);
  CHECK(all == Lines{"p: Uses the invalid topic 'a/#'.",
                     "p: Publishes too fast and is held back by limits.message_rate."});
  CHECK(fixture.context().telemetry.notes.problems.list()[1].count == 2);
}

TEST_CASE("a near miss is found if another client gets the topic, and other topics come first") {
  for (const int others : {1, 400}) {
    Fixture fixture;
    ProblemWatch watch;
    fixture.join(v5("scada")).subscribe("hall/#");
    fixture.join(v5("hmi-3")).subscribe("Hall/3/+/temp");
    Client& publisher = fixture.join(v5("p"));
    for (int round = 0; round <= others / 4; ++round) {
      for (int i = 0; i < others; ++i) publisher.publish("hall/1/" + std::to_string(i), "x");
      publisher.publish("hall/3/oven/temp", "21");
      if (!findings(fixture, watch).empty()) break;
      fixture.advance(2s);
    }
    CHECK(findings(fixture, watch) ==
          Lines{"hmi-3: Does not get 'hall/3/oven/temp': its subscription "
                "'Hall/3/+/temp' differs in upper case."});
  }
}

TEST_CASE("what follows from a full queue depends on the rule for its topic") {
  for (const std::string topic : {"packing/1", "hall/1"}) {
    Fixture fixture(blocking_packing());
    ProblemWatch watch;
    fill_laptop(fixture, topic);
    const bool blocks = topic == "packing/1";
    CHECK(findings(fixture, watch)
              .at(0)
              .ends_with(blocks ? "; publishers of new ones must wait."
                                : "; the oldest ones are lost."));
    CHECK(full_receivers(fixture.context(), topic).size() == (blocks ? 1 : 0));
  }
}

TEST_CASE("the problem of a full queue is over when its session ends, and the log says so") {
  Fixture fixture(blocking_packing());
  ProblemWatch watch;
  Problems& problems = fixture.context().telemetry.notes.problems;
  fill_laptop(fixture, "packing/1");
  watch.poll(fixture.context(), fixture.now);
  REQUIRE(problems.poll(fixture.now).at(0).change == Problems::Change::began);
  fixture.join(v5("laptop", 0, true)).lose();
  watch.poll(fixture.context(), fixture.now);
  CHECK(problems.poll(fixture.now).at(0).change == Problems::Change::ended);
  CHECK(problems.open(ProblemKind::queue_full).empty());
}

}  // namespace tandemq
