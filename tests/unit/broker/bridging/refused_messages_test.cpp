#include "broker/bridging/refused_messages.hpp"

#include "broker/operate.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;

namespace {

constexpr const char* kBridge = "$bridge/west";
constexpr const char* kRefused = "$bridge/west/refused";

// A message waits for the bridge; it is not in flight here, as it does not matter.
void publish(Fixture& fixture, std::string payload) {
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  prepare_session(step, kBridge, {{"t", mqtt::QoS::at_least_once, true, true, 0}});
  Message message;
  message.topic = "t";
  message.payload = std::move(payload);
  message.qos = mqtt::QoS::at_least_once;
  CHECK(publish_message(step, std::move(message)).has_value());
  fixture.settle();
}

void refuse_oldest(Fixture& fixture) {
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  const Session& bridge = *fixture.state().find_session(kBridge);
  const Delivery oldest = bridge.outgoing[0];
  const std::uint64_t sequence = oldest.sequence;
  keep_refused(step, bridge, oldest, "it is refused");
  step.apply(Discarded{bridge.id, sequence});
  fixture.settle();
}

std::string payload_of(const Fixture& fixture, const char* client, std::size_t i) {
  return fixture.state().find_session(client)->outgoing[i].message()->payload;
}

}  // namespace

TEST_CASE("what another site has refused is kept, and sent again behind what waits") {
  Fixture fixture;
  for (const char* payload : {"a", "b", "c"}) publish(fixture, payload);
  refuse_oldest(fixture);
  refuse_oldest(fixture);
  CHECK(payload_of(fixture, kRefused, 0) == "a");
  CHECK(payload_of(fixture, kRefused, 1) == "b");
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  CHECK(retry_refused(step, kBridge) == 2);
  fixture.settle();
  CHECK(fixture.state().find_session(kRefused)->outgoing.size() == 0);
  CHECK(payload_of(fixture, kBridge, 0) == "c");
  CHECK(payload_of(fixture, kBridge, 1) == "a");
  CHECK(payload_of(fixture, kBridge, 2) == "b");
  Step again(fixture.context(), fixture.now, fixture.primary().effects());
  CHECK(retry_refused(again, kBridge) == 0);
  fixture.settle();
}

TEST_CASE("refused messages have the limits of the queue, and a retry leaves room in it") {
  Config config = quiet();
  config.limits.bridge_queued_messages = 4;
  Fixture fixture(config);
  for (const char* payload : {"a", "b", "c", "d", "e"}) {
    publish(fixture, payload);
    refuse_oldest(fixture);
  }
  CHECK(count_refused(fixture.state(), kBridge) == 4);
  CHECK(fixture.drops(DropReason::not_bridged) == 1);
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  CHECK(retry_refused(step, kBridge) == 2);
  fixture.settle();
  CHECK(payload_of(fixture, kBridge, 0) == "b");
}
