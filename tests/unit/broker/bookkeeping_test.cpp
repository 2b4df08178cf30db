// The bounds of docs/reference/limits.md, "Bookkeeping", in bytes and in work.
#include "base/excerpt.hpp"
#include "broker/diagnostics/inspect.hpp"
#include "broker/diagnostics/problem_watch.hpp"
#include "broker/diagnostics/topic_branches.hpp"
#include "broker/diagnostics/traffic.hpp"
#include "mqtt/alias.hpp"
#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/recorded.hpp"

namespace tandemq {
namespace {

std::string long_name(const std::string& beginning, int number = 0) {
  return beginning + std::string(65'000, 'x') + std::to_string(number);
}

void subscribe_to_many(Client& client, const std::string& beginning, int count) {
  mqtt::Subscribe packet;
  packet.packet_id = 1;
  for (int i = 0; i < count; ++i)
    packet.entries.push_back(
        {beginning + std::to_string(i) + "/#", mqtt::QoS::at_most_once, false, false, 0});
  client.send(std::move(packet));
  client.drain();
}

}  // namespace

TEST_CASE("the search for near misses has a budget, and goes on behind a session that exceeds it") {
  Fixture fixture;
  ProblemWatch watch;
  Client& device = fixture.join(v5("device"));
  subscribe_to_many(device, "+/", 620);
  fixture.advance(1ms);  // These filters take several ticks.
  fixture.join(v5("hmi")).subscribe("Hall/temp");
  device.publish("hall/temp", "21");
  for (int i = 0; i < 16; ++i) device.publish(long_name("own/", i), "x");
  for (int i = 0; i < 15; ++i)
    device.publish("own/" + std::string(240, 'x') + std::to_string(i), "x");
  const Problems& problems = fixture.context().telemetry.notes.problems;
  const std::size_t work = watch.poll(fixture.context(), fixture.now);
  CHECK(work >= SearchBudget::kFull);
  CHECK(work < 2 * SearchBudget::kFull);
  CHECK_FALSE(problems.is_open(ProblemKind::filter_mismatch, "hmi"));
  watch.poll(fixture.context(), fixture.now);
  CHECK(problems.is_open(ProblemKind::filter_mismatch, "hmi"));
}

TEST_CASE("a near miss is no problem if a later filter of the session matches") {
  Fixture fixture;
  Client& hmi = fixture.join(v5("hmi"));
  hmi.subscribe("Hall/temp");
  hmi.subscribe("hall/#");
  fixture.join(v5("p")).publish("hall/temp", "21");
  ProblemWatch().poll(fixture.context(), fixture.now);
  CHECK(fixture.context().telemetry.notes.problems.list().empty());
}

TEST_CASE("the search for full receivers stops when its budget is spent") {
  Config config = quiet();
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::block;
  Fixture fixture(config);
  Client& laptop = fixture.join(v5("laptop", 1'000));
  laptop.subscribe("#", 1);
  laptop.lose();
  fixture.join(v5("first")).publish("t", "x", 1);
  for (int i = 0; i < 20; ++i)
    fixture.join(v5("p" + std::to_string(i))).send(message(long_name("t"), "x", 1, 1));
  REQUIRE(fixture.context().backpressure.blocked.size() == 20);
  CHECK(ProblemWatch().poll(fixture.context(), fixture.now) < 2 * SearchBudget::kFull);
  const auto held_up =
      fixture.context().telemetry.notes.problems.open(ProblemKind::publisher_blocked);
  CHECK(held_up.size() > 1);
  CHECK(held_up.size() < 20);
}

TEST_CASE("tables of diagnostics keep excerpts of long names, and still name the problem") {
  Fixture fixture;
  Telemetry& telemetry = fixture.context().telemetry;
  std::vector<std::string> kept;
  telemetry.audit.listen([&](AuditEvent&& event) { kept.push_back(event.client_id); }, true);
  telemetry.trace.start(Trace::Subject::topic, "+/end", [&](const TraceEvent& event) {
    kept.push_back(event.client_id);
    kept.push_back(event.topic);
  });
  begin_topic_watch(fixture.context(), std::make_shared<TopicWatch>(), fixture.now);
  const std::string id = long_name("client");
  Client& client = fixture.join(v5(id));
  client.publish(long_name("a") + "/end", "x");
  REQUIRE(kept.size() == 3);
  client.publish(long_name("a") + "/#", "x", 1);
  telemetry.limit_hits.add(Limit::message_rate, id);
  kept.push_back(telemetry.limit_hits.take_recent().back().subject);
  REQUIRE(telemetry.topic_meter.nodes().size() == 2);
  kept.emplace_back(telemetry.topic_meter.name_of(telemetry.topic_meter.nodes().back()));
  const timeline::Entry drop = recorded(fixture, timeline::Kind::dropped).at(0);
  kept.push_back(drop.subject);
  kept.push_back(drop.topic);
  for (const std::string& text : kept) CHECK(text.size() == kExcerptMax);
  ProblemWatch().poll(fixture.context(), fixture.now);
  CHECK(telemetry.notes.problems.is_open(ProblemKind::bad_topic, id));
  CHECK(mqtt::OutboundAliases(10).choose(long_name("a")).alias == 0);
}

TEST_CASE("a page of a list ends early when its names are long, and the next one goes on") {
  constexpr std::size_t kCount = 20;
  Fixture fixture;
  for (int i = 1; i < static_cast<int>(kCount); ++i) fixture.join(v5(long_name("c", i)));
  subscribe_to_many(fixture.join(v5(long_name("c"))), "t", kCount);
  const auto check = [&](auto cursor, auto list) {
    const std::size_t first = list(fixture.context(), cursor).size();
    CHECK(first < kCount);
    CHECK(first + list(fixture.context(), cursor).size() == kCount);
  };
  check(SessionCursor{}, list_clients);
  check(SessionCursor{}, list_sessions);
  check(SessionCursor{}, list_traffic);
  check(SubscriptionCursor{}, list_subscriptions);
}

TEST_CASE("long retained topics with the same excerpt are one branch, and hide no other") {
  Fixture fixture;
  Client& client = fixture.join(v5("p"));
  for (int i = 0; i < 3; ++i) client.publish(retained(long_name("a", i), "x"));
  client.publish(retained("b", "x"));
  const auto branches = TopicView({""}, 2, false).poll(fixture.context(), fixture.now).rows;
  REQUIRE(branches.size() == 2);
  CHECK(branches[0].topic == excerpt(long_name("a")));
  CHECK(branches[1].topic == "b");
}

TEST_CASE("the connect timeouts of accepted clients do not pile up, and the others still fire") {
  Fixture fixture;
  std::vector<Client*> silent;
  for (int i = 0; i < 1'000; ++i) {
    fixture.join(v5(std::to_string(i)));
    if (i % 100 == 0) silent.push_back(&fixture.open());
  }
  CHECK(fixture.context().deadlines.timers.size() < 100);
  fixture.advance(10s);
  for (Client* const client : silent) CHECK(client->closed());
  CHECK(fixture.context().clients.connections.size() == 1'000);
}

TEST_CASE("timers of deleted messages, wills and connections do not pile up") {
  constexpr std::uint32_t kYearS = 31'536'000;
  using mqtt::PropertyId;
  Fixture fixture;
  Client& client = fixture.join(v5("p"));
  client.publish(with(retained("kept", "x"), PropertyId::message_expiry_interval, 100U));
  for (std::uint32_t i = 0; i < 200; ++i) {
    const std::string name = std::to_string(i);
    client.publish(with(retained(name, "x"), PropertyId::message_expiry_interval, kYearS));
    client.publish(retained(name, ""));
    client.publish(with(retained("sooner", "x"), PropertyId::message_expiry_interval, kYearS - i));
    fixture.join(with_will(v5(name, kYearS), will("will", "x", kYearS))).lose();
    fixture.join(v5(name, 0, true)).lose();
  }
  CHECK(fixture.context().deadlines.timers.size() < 100);
  CHECK(fixture.context().deadlines.watched.size() < 100);
  fixture.advance(100s);
  CHECK(fixture.state().retained_topics().size() == 1);
  fixture.advance(Seconds(kYearS - 200));
  CHECK(fixture.state().retained_topics().size() == 0);
}

}  // namespace tandemq
