#include "broker/clients/resume_state.hpp"

#include "tests/broker/lab.hpp"

using namespace tandemq;

namespace {

constexpr int kMany = 5'000;  // More than two pages.

std::string name_of(int number) {
  return "client-" + std::to_string(number);
}

// All of them are connected when the process dies.
void join_many(Lab& lab) {
  lab.batch([&lab] {
    for (int i = 0; i < kMany; ++i) lab.connect(v5(name_of(i), 100));
  });
  lab.advance(Milliseconds(kMany));  // They are served in portions.
}

std::size_t connected(const Lab& lab) {
  std::size_t count = 0;
  lab.state().for_each_session([&](const Session& session) { count += session.connected(); });
  return count;
}

mqtt::Connect connect_of(const std::string& client_id) {
  mqtt::Will last = will("wills/" + client_id, "gone");
  last.qos = mqtt::QoS::at_least_once;
  return with_will(v5(client_id, 100), last);
}

}  // namespace

TEST_CASE("a State of many sessions is adopted in pages, all of it within a second") {
  Lab lab;
  join_many(lab);
  REQUIRE(connected(lab) == kMany);
  lab.restart();
  CHECK(lab.context().ongoing.resumption);
  CHECK(connected(lab) > 0);
  lab.advance(1s);
  CHECK_FALSE(lab.context().ongoing.resumption);
  CHECK(connected(lab) == 0);
  lab.advance(98s);
  CHECK(lab.state().session_count() == kMany);
  lab.advance(2s);
  CHECK(lab.state().session_count() == 0);
}

TEST_CASE("a client that is back before its page stays connected, and its session goes on") {
  Lab lab;
  join_many(lab);
  lab.restart();
  REQUIRE(lab.context().ongoing.resumption);
  const Client& client = lab.join(v5(name_of(kMany - 1), 100));
  CHECK(client.connack.session_present);
  lab.advance(1s);
  CHECK_FALSE(client.closed());
  CHECK(connected(lab) == 1);
  lab.advance(200s);
  CHECK(lab.state().session_count() == 1);
}

TEST_CASE("a small State is adopted at once") {
  Lab lab;
  lab.join(v5("c", 100));
  lab.restart();
  CHECK_FALSE(lab.context().ongoing.resumption);
  CHECK(connected(lab) == 0);
}

TEST_CASE("a client that comes back before its page has no will published") {
  Lab lab;
  lab.join(v5("reader", 1'000)).subscribe("wills/#", 1);
  lab.batch([&lab] {
    for (int i = 0; i < kMany; ++i) lab.connect(connect_of(name_of(i)));
  });
  lab.advance(Milliseconds(kMany));
  lab.restart();
  REQUIRE(lab.context().ongoing.resumption);
  const std::string last = "client-999";  // In the order of the client ids.
  REQUIRE(lab.state().wills().contains(last));
  lab.join(v5(last, 100));
  CHECK_FALSE(lab.state().wills().contains(last));
  lab.advance(34s);
  CHECK(lab.state().wills().size() == kMany - 1);
  lab.advance(2s);
  CHECK(lab.state().wills().empty());
  CHECK(lab.state().find_session("reader")->outgoing.size() == kMany - 1);
}

TEST_CASE("an overlong filter and a will to a reserved topic in older data are removed") {
  Lab lab;
  lab.join(v5("device", 100)).subscribe("kept", 1);
  auto last_words = std::make_shared<Message>();
  last_words->topic = "$bridge/site";
  last_words->payload = "x";
  last_words->retain = true;
  Step step(lab.context(), lab.now, lab.primary().effects());
  step.apply(Subscribed{lab.state().find_session("device")->id,
                        "$share/" + std::string(UINT16_MAX, 'g') + "/t", 0, 0});
  step.apply(WillSet{"gone", "", 0, {}, last_words});
  lab.settle();
  lab.restart();
  CHECK(lab.state().find_session("device")->filters.size() == 1);
  CHECK(lab.context().telemetry.notes.problems.is_open(ProblemKind::invalid_data, "device"));
  lab.advance(lab.context().policy.config.mqtt.will_grace + 1s);
  CHECK(lab.drops(DropReason::reserved_topic) == 1);
  CHECK(lab.state().retained_topics().size() == 0);
}
