#include "broker/bridging/bridge_retained.hpp"

#include "broker/operate.hpp"
#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;

TEST_CASE("while a bridge is down, the latest retained change of each topic waits, with QoS 1") {
  Fixture fixture;
  {
    Step step(fixture.context(), fixture.now, fixture.primary().effects());
    step.apply(BridgeSet{"west", "[west]\n"});
    prepare_session(step, "$bridge/west", {{"state/#", mqtt::QoS::at_most_once, true, true, 0}});
  }
  fixture.settle();
  Client& device = fixture.join(v5("device"));
  for (const char* value : {"1", "2", "3"}) device.publish(retained("state/a", value));
  device.publish(retained("state/b", "1"));
  device.publish(retained("state/b", ""));
  device.publish("state/c", "not retained");
  fixture.restart();
  const Outgoing& queue = fixture.state().find_session("$bridge/west")->outgoing;
  REQUIRE(queue.size() == 2);
  CHECK(queue[0].message()->payload == "3");
  CHECK(queue[0].qos == mqtt::QoS::at_least_once);
  CHECK(queue[1].message()->topic == "state/b");
  CHECK(queue[1].message()->payload.empty());
  CHECK(queue[1].retain);
}
