#include "broker/clients/resume_state.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;

namespace {

constexpr int kMany = 5'000;  // More than two pages.

std::string name_of(int number) {
  return "client-" + std::to_string(number);
}

// All of them are connected when the process dies.
void join_many(Fixture& fixture) {
  fixture.batch([&fixture] {
    for (int i = 0; i < kMany; ++i) fixture.connect(v5(name_of(i), 100));
  });
  fixture.advance(Milliseconds(kMany));  // They are served in portions.
}

std::size_t connected(const Fixture& fixture) {
  std::size_t count = 0;
  fixture.state().for_each_session([&](const Session& session) { count += session.connected(); });
  return count;
}

mqtt::Connect connect_of(const std::string& client_id) {
  mqtt::Will last = will("wills/" + client_id, "gone");
  last.qos = mqtt::QoS::at_least_once;
  return with_will(v5(client_id, 100), last);
}

}  // namespace

TEST_CASE("a State of many sessions is adopted in pages, all of it within a second") {
  Fixture fixture;
  join_many(fixture);
  REQUIRE(connected(fixture) == kMany);
  fixture.restart();
  CHECK(fixture.context().ongoing.resumption);
  CHECK(connected(fixture) > 0);
  fixture.advance(1s);
  CHECK_FALSE(fixture.context().ongoing.resumption);
  CHECK(connected(fixture) == 0);
  fixture.advance(98s);
  CHECK(fixture.state().session_count() == kMany);
  fixture.advance(2s);
  CHECK(fixture.state().session_count() == 0);
}

TEST_CASE("a client that is back before its page stays connected, and its session goes on") {
  Fixture fixture;
  join_many(fixture);
  fixture.restart();
  REQUIRE(fixture.context().ongoing.resumption);
  const Client& client = fixture.join(v5(name_of(kMany - 1), 100));
  CHECK(client.connack.session_present);
  fixture.advance(1s);
  CHECK_FALSE(client.closed());
  CHECK(connected(fixture) == 1);
  fixture.advance(200s);
  CHECK(fixture.state().session_count() == 1);
}

TEST_CASE("a small State is adopted at once") {
  Fixture fixture;
  fixture.join(v5("c", 100));
  fixture.restart();
  CHECK_FALSE(fixture.context().ongoing.resumption);
  CHECK(connected(fixture) == 0);
}

TEST_CASE("a client that comes back before its page has no will published") {
  Fixture fixture;
  fixture.join(v5("reader", 1'000)).subscribe("wills/#", 1);
  fixture.batch([&fixture] {
    for (int i = 0; i < kMany; ++i) fixture.connect(connect_of(name_of(i)));
  });
  fixture.advance(Milliseconds(kMany));
  fixture.restart();
  REQUIRE(fixture.context().ongoing.resumption);
  const std::string last = "client-999";  // In the order of the client ids.
  REQUIRE(fixture.state().wills().contains(last));
  fixture.join(v5(last, 100));
  CHECK_FALSE(fixture.state().wills().contains(last));
  fixture.advance(34s);
  CHECK(fixture.state().wills().size() == kMany - 1);
  fixture.advance(2s);
  CHECK(fixture.state().wills().empty());
  CHECK(fixture.state().find_session("reader")->outgoing.size() == kMany - 1);
}

TEST_CASE("an overlong filter and a will to a reserved topic in older data are removed") {
  Fixture fixture;
  fixture.join(v5("device", 100)).subscribe("kept", 1);
  auto last_words = std::make_shared<Message>();
  last_words->topic = "$bridge/site";
  last_words->payload = "x";
  last_words->retain = true;
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  step.apply(Subscribed{fixture.state().find_session("device")->id,
                        "$share/" + std::string(UINT16_MAX, 'g') + "/t", 0, 0});
  step.apply(WillSet{"gone", "", 0, {}, last_words});
  fixture.settle();
  fixture.restart();
  CHECK(fixture.state().find_session("device")->filters.size() == 1);
  CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::invalid_data, "device"));
  fixture.advance(fixture.context().policy.config.mqtt.will_grace + 1s);
  CHECK(fixture.drops(DropReason::reserved_topic) == 1);
  CHECK(fixture.state().retained_topics().size() == 0);
}
