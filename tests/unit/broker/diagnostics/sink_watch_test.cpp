#include "broker/diagnostics/sink_watch.hpp"

#include "broker/diagnostics/problem_watch.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

// A sink that is subscribed to "t" with a window of one message, and a publisher.
struct SinkFixture {
  explicit SinkFixture(Config config = quiet()) : fixture(std::move(config)) {
    sink->subscribe("t", 1);
  }

  Client* join() {
    return &fixture.join_trusted(
        with(v5("$sink/a", 100'000), mqtt::PropertyId::receive_maximum, 1U));
  }
  // Polls every five seconds, after `in` messages were published and `out` were acknowledged.
  void run(Seconds time, int in = 0, int out = 0) {
    for (const Instant end = fixture.now + time; fixture.now < end;) {
      fixture.advance(5s);
      for (int i = 0; i < in; ++i) publisher->publish("t", "x", 1);
      for (int i = 0; i < out; ++i) sink->next_acknowledged();
      watch.poll(fixture.context(), fixture.now);
      problems().poll(fixture.now);
    }
  }
  Problems& problems() { return fixture.context().telemetry.notes.problems; }
  std::string backlog() {
    const std::vector<Problem> open = problems().open(ProblemKind::sink_backlog);
    return open.empty() ? "" : open.front().detail;
  }

  Fixture fixture;
  Client* sink = join();
  Client* publisher = &fixture.join(v5("p"));
  ProblemWatch watch;
};

}  // namespace

TEST_CASE("messages that wait a minute for an absent sink are a problem until it has them") {
  Config config = quiet();
  config.limits.bridge_queued_messages = 20;
  SinkFixture watched(config);
  watched.sink->lose();
  watched.run(5s, 2);
  watched.run(55s);
  CHECK(watched.backlog() == "");
  watched.run(35s);
  CHECK(watched.backlog() ==
        "2 messages, the oldest for at least 1 min 30 s; the sink is not connected; the queue is "
        "10 % full, and drops its oldest messages at 20 messages or 4.0 GB");
  watched.sink = watched.join();
  watched.run(5s, 0, 2);
  CHECK(watched.backlog() == "");
}

TEST_CASE("a sink that falls behind has a backlog, and one that catches up or keeps up has none") {
  SinkFixture watched;
  watched.run(5s, 1);
  watched.run(120s, 1, 1);  // The queue is never empty.
  CHECK(watched.problems().list().empty());
  watched.run(120s, 4, 1);
  CHECK(watched.backlog().find("the sink is connected") != std::string::npos);
  watched.run(60s, 0, 2);
  CHECK(watched.backlog() == "");
  watched.run(70s, 0, 2);
  CHECK(watched.backlog() == "");
  CHECK(inspect_sinks(watched.fixture.state()).at("$sink/a").messages == 21);
}

TEST_CASE("a backlog is found after a restart, although its messages are only on disk") {
  Config config = quiet();
  config.memory.message_cache_bytes = 1;
  SinkFixture watched(config);
  watched.sink->lose();
  for (int i = 0; i < 3; ++i) watched.publisher->publish("t", "x", 1);
  for (int i = 0; i < 3; ++i) {
    watched.fixture.advance(2s);
    watched.fixture.settle();
  }
  watched.fixture.restart();
  REQUIRE(watched.fixture.state().find_session("$sink/a")->outgoing[0].on_disk());
  watched.run(125s);
  CHECK(watched.backlog().starts_with("3 messages, the oldest for at least 2 min"));
}

TEST_CASE("only sinks with a subscription have metrics, and idle sessions cause no problem") {
  SinkFixture watched;
  watched.fixture.join_trusted(v5("$sink/kafka/orders/0", 100'000));
  watched.fixture.join_trusted(v5("$sink/kafka/orders/1", 100'000)).lose();
  watched.run(120s);
  CHECK(watched.problems().list().empty());
  watched.run(5s, 3);
  const auto sinks = inspect_sinks(watched.fixture.state());
  REQUIRE(sinks.size() == 1);
  CHECK(sinks.at("$sink/a").messages == 3);
  CHECK(sinks.at("$sink/a").connected);
  watched.sink->lose();
  CHECK_FALSE(inspect_sinks(watched.fixture.state()).at("$sink/a").connected);
  watched.fixture.join_trusted(v5("$sink/a", 0, true)).disconnect();
  CHECK(watched.fixture.state().sinks().size() == 2);
}

}  // namespace tandemq
