// Loops that a client can make long stop when the time slice is over, and lose nothing.
#include "broker/broker.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

using namespace tandemq;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

namespace {

void end_each_slice_at_once(Fixture& fixture) {
  fixture.context().ongoing.slice_is_over = [] { return true; };
}

// Runs the ticks that are due. Returns the packets of the client, at most one of each tick.
Lines one_in_each_tick(Fixture& fixture, Client& client) {
  Lines lines = client.all();
  CHECK(lines.size() <= 1);
  for (int i = 0; i < 1'000 && fixture.primary().next_due() <= fixture.now; ++i) {
    fixture.primary().tick(fixture.now);
    fixture.settle();
    const Lines more = client.all();
    CHECK(more.size() <= 1);
    lines.insert(lines.end(), more.begin(), more.end());
  }
  return lines;
}

std::string deep_filter(int number) {
  std::string filter = std::to_string(number);
  for (int level = 1; level < 116; ++level) filter += "/+";
  return filter;
}

}  // namespace

TEST_CASE("parked packets of a client are handled in slices, in order") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("t");
  Client& client = fixture.join(v5("c"));
  end_each_slice_at_once(fixture);
  client.send(mqtt::Subscribe{1, {}, std::vector(300, entry("other"))});  // Takes two pages.
  for (const char* payload : {"1", "2", "3"}) client.send(message("t", payload));
  CHECK(one_in_each_tick(fixture, watch) == Lines{"t 1", "t 2", "t 3"});
}

TEST_CASE("blocked publishers are retried in slices, in order") {
  Config config = quiet();
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::block;
  Fixture fixture(config);
  Client& sleeper = fixture.join(v5("s", 1'000));
  sleeper.subscribe("t", 1);
  sleeper.lose();
  fixture.join(v5("first")).publish("t", "0", 1);
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("t");
  for (const char* name : {"1", "2", "3"}) fixture.join(v5(name)).send(message("t", name, 1, 1));
  end_each_slice_at_once(fixture);
  fixture.join(v5("s", 0, true));  // The full queue is gone.
  CHECK(one_in_each_tick(fixture, watch) == Lines{"t 1", "t 2", "t 3"});
}

TEST_CASE("wills that are due together are published in slices") {
  Fixture fixture;
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("t");
  for (const char* name : {"1", "2", "3"})
    fixture.join(with_will(v5(name, 100), will("t", name, 5))).lose();
  end_each_slice_at_once(fixture);
  fixture.now += 5s;
  CHECK(one_in_each_tick(fixture, watch).size() == 3);
}

TEST_CASE("dead letters are published in slices, in order") {
  Config config = quiet();
  config.mqtt.dead_letter_topic = "dead";
  Fixture fixture(config);
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("dead/#");
  Client& sleeper = fixture.join(v5("s", 1'000));
  sleeper.subscribe("t", 1);
  sleeper.lose();
  for (const char* payload : {"1", "2"}) watch.publish("t", payload, 1);
  end_each_slice_at_once(fixture);
  fixture.join(v5("s", 0, true));
  CHECK(one_in_each_tick(fixture, watch) ==
        Lines{"dead/session_ended/t 1", "dead/session_ended/t 2"});
}

TEST_CASE("$SYS topics are published in slices") {
  Fixture fixture{Config{}};
  Client& watch = fixture.join(v5("w"));
  watch.subscribe("$SYS/#");
  const std::size_t topics = watch.all().size();
  REQUIRE(topics > 1);
  end_each_slice_at_once(fixture);
  fixture.now += Config{}.mqtt.sys_interval;
  CHECK(one_in_each_tick(fixture, watch).size() == topics);
}

TEST_CASE("the subscriptions of a session that becomes a bridge are changed in slices") {
  Fixture fixture;
  Client& client = fixture.join(v311("c", false));
  for (const char* filter : {"a", "b", "c"}) client.subscribe(filter);
  client.lose();
  end_each_slice_at_once(fixture);
  mqtt::Connect again = v311("c", false);
  again.bridge = true;
  fixture.join(std::move(again));
  const auto no_local = [&fixture](const char* filter) -> bool {
    return fixture.state()
        .subscriptions()
        .find(filter, fixture.state().find_session("c")->id)
        ->options.no_local;
  };
  CHECK(no_local("a"));
  CHECK_FALSE(no_local("b"));
  fixture.advance(0ms);
  CHECK(no_local("b"));
  CHECK(no_local("c"));
}

TEST_CASE("a Keep Alive does not expire while packets may wait for their step") {
  Fixture fixture;
  mqtt::Connect connect = v5("c");
  connect.keep_alive_s = 2;
  Client& client = fixture.join(std::move(connect));
  fixture.context().ongoing.events_until = fixture.now;
  fixture.advance(4s);
  CHECK_FALSE(client.closed());
  fixture.context().ongoing.events_until = fixture.now;
  fixture.advance(1s);
  CHECK(client.closed());
}

TEST_CASE("a session with many subscriptions is checked against the rules when its client leaves") {
  const auto policy = [](const std::string& rules) {
    return Policy{Anonymous::everywhere, {}, std::make_shared<const Acl>(*Acl::parse(rules))};
  };
  Fixture fixture(quiet(), policy("topic readwrite #\n"));
  Client& client = fixture.join(v5("c", 100));
  for (int i = 0; i < 32; ++i) client.subscribe("t/" + std::to_string(i));
  fixture.primary().broker().reload(quiet(),
                                    std::make_shared<const Access>(policy("topic deny t/#\n")),
                                    fixture.now, fixture.primary().effects());
  client.lose();
  fixture.context().policy.access = std::make_shared<const Access>(policy("topic readwrite #\n"));
  const Step step(fixture.context(), fixture.now, fixture.primary().effects());
  const auto* denied = fixture.context().policy.denied.of(step, *fixture.state().find_session("c"));
  REQUIRE(denied != nullptr);  // By the rules of that time.
  CHECK(denied->size() == 32);
}

TEST_CASE("all clients together have a limit on the deep levels of wildcard filters") {
  Fixture fixture;
  Client& first = fixture.join(v5("first"));
  mqtt::Subscribe many{1, {}, {}};
  for (int i = 0; i < 1'000; ++i) many.entries.push_back(entry(deep_filter(i)));
  first.send(many);
  fixture.advance(0ms);
  first.drain();
  REQUIRE(fixture.state().subscriptions().deep_nodes() == 100'000);
  Client& second = fixture.join(v5("second"));
  CHECK(second.subscribe(deep_filter(1'000)) == ReasonCode::quota_exceeded);
  CHECK(second.subscribe("+/2/3/4/5/6/7/8/9/10/11/12/13/14/15/16") == ReasonCode::success);
  CHECK(first.subscribe(deep_filter(0)) == ReasonCode::success);
  first.unsubscribe(deep_filter(0));
  CHECK(second.subscribe(deep_filter(1'000)) == ReasonCode::success);
}

TEST_CASE("all clients together have a limit on shared groups, except for small sessions") {
  Fixture fixture;
  Client& large = fixture.join(v5("large"));
  const SessionId id = fixture.state().find_session("large")->id;
  for (int i = 0; i < 25'000; ++i)
    fixture.context().state.apply(Subscribed{id, "$share/g/" + std::to_string(i), 0, 0});
  Client& small = fixture.join(v5("small"));
  CHECK(large.subscribe("$share/new/t") == ReasonCode::quota_exceeded);
  CHECK(small.subscribe("$share/new/t") == ReasonCode::success);
  CHECK(large.subscribe("$share/new/t") == ReasonCode::success);  // It joins the group.
}

TEST_CASE("receivers that need the identity of a message share one copy of it") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  Connection& connection = *fixture.context().clients.connections.find(client.id());
  connection.identified = true;
  Effects effects;
  Step step(fixture.context(), fixture.now, effects);
  const MessageRef body = std::make_shared<const Message>();
  step.deliver(connection, body, {});
  step.deliver(connection, body, {});
  const auto& bodies = effects.at(CommitLevel::memory).bodies;
  CHECK(bodies.front() != body);
  CHECK(bodies.front() == bodies.back());
}
