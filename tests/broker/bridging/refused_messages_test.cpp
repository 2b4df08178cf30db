#include "broker/bridging/refused_messages.hpp"

#include "broker/operate.hpp"

#include "tests/broker/lab.hpp"

using namespace tandemq;

namespace {

constexpr const char* kBridge = "$bridge/west";
constexpr const char* kRefused = "$bridge/west/refused";

// A message waits for the bridge; it is not in flight here, as it does not matter.
void publish(Lab& lab, std::string payload) {
  Step step(lab.context(), lab.now, lab.primary().effects());
  prepare_session(step, kBridge, {{"t", mqtt::QoS::at_least_once, true, true, 0}});
  Message message;
  message.topic = "t";
  message.payload = std::move(payload);
  message.qos = mqtt::QoS::at_least_once;
  CHECK(publish_message(step, std::move(message)).has_value());
  lab.settle();
}

void refuse_oldest(Lab& lab) {
  Step step(lab.context(), lab.now, lab.primary().effects());
  const Session& bridge = *lab.state().find_session(kBridge);
  const Delivery oldest = bridge.outgoing[0];
  const std::uint64_t sequence = oldest.sequence;
  keep_refused(step, bridge, oldest, "it is refused");
  step.apply(Discarded{bridge.id, sequence});
  lab.settle();
}

std::string payload_of(const Lab& lab, const char* client, std::size_t i) {
  return lab.state().find_session(client)->outgoing[i].message()->payload;
}

}  // namespace

TEST_CASE("what another site has refused is kept, and sent again behind what waits") {
  Lab lab;
  for (const char* payload : {"a", "b", "c"}) publish(lab, payload);
  refuse_oldest(lab);
  refuse_oldest(lab);
  CHECK(payload_of(lab, kRefused, 0) == "a");
  CHECK(payload_of(lab, kRefused, 1) == "b");
  Step step(lab.context(), lab.now, lab.primary().effects());
  CHECK(retry_refused(step, kBridge) == 2);
  lab.settle();
  CHECK(lab.state().find_session(kRefused)->outgoing.size() == 0);
  CHECK(payload_of(lab, kBridge, 0) == "c");
  CHECK(payload_of(lab, kBridge, 1) == "a");
  CHECK(payload_of(lab, kBridge, 2) == "b");
  Step again(lab.context(), lab.now, lab.primary().effects());
  CHECK(retry_refused(again, kBridge) == 0);
  lab.settle();
}

TEST_CASE("refused messages have the limits of the queue, and a retry leaves room in it") {
  Config config = quiet();
  config.limits.bridge_queued_messages = 4;
  Lab lab(config);
  for (const char* payload : {"a", "b", "c", "d", "e"}) {
    publish(lab, payload);
    refuse_oldest(lab);
  }
  CHECK(count_refused(lab.state(), kBridge) == 4);
  CHECK(lab.drops(DropReason::not_bridged) == 1);
  Step step(lab.context(), lab.now, lab.primary().effects());
  CHECK(retry_refused(step, kBridge) == 2);
  lab.settle();
  CHECK(payload_of(lab, kBridge, 0) == "b");
}
