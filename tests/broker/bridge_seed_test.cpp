#include "broker/bridge_seed.hpp"

#include "broker/operate.hpp"

#include "tests/broker/lab.hpp"

using namespace tandemq;

TEST_CASE("a bridge gets the retained messages that the other site lacks") {
  Lab lab;
  Step step(lab.context(), lab.now, lab.primary().effects());
  for (const char* topic : {"t/1", "t/2", "u"}) {
    Message message;
    message.topic = topic;
    message.payload = "x";
    message.retain = true;
    CHECK(publish_message(step, std::move(message)).has_value());
  }
  prepare_session(step, "$bridge/west", {});
  TopicCursor cursor;
  std::set<std::string> both;
  while (!cursor.done) seed_bridge(step, "$bridge/west", "t/#", {"t/1", "t/3"}, cursor, both);
  lab.settle();
  CHECK(both == std::set<std::string>{"t/1"});
  const Outgoing& queue = lab.state().find_session("$bridge/west")->outgoing;
  REQUIRE(queue.size() == 1);
  CHECK(queue[0].message()->topic == "t/2");
  CHECK(queue[0].retain);
}
