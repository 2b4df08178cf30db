#include "bridge/bridge_topics.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a topic has the name that the first matching row gives it") {
  using enum BridgeDirection;
  const std::vector<BridgeTopic> rows = {{"line1/#", out, 2, "plant/", "site7/"},
                                         {"cmd/#", in, 1, "", "site7/"},
                                         {"", out, 1, "state", "plant7/state"},
                                         {"clients/total", in, 0, "west/", "$SYS/broker/"},
                                         {"#", both, 1, "", ""}};
  CHECK(to_remote_topic(rows, "plant/line1/t")->topic == "site7/line1/t");
  CHECK(to_remote_topic(rows, "state")->topic == "plant7/state");
  CHECK(to_remote_topic(rows, "cmd/stop")->topic == "cmd/stop");
  CHECK(to_local_topic(rows, "site7/cmd/stop")->topic == "cmd/stop");
  CHECK(to_local_topic(rows, "$SYS/broker/clients/total")->topic == "west/clients/total");
  CHECK(to_local_topic(rows, "site7/line1/t")->topic == "site7/line1/t");
  CHECK_FALSE(to_remote_topic(rows, "$SYS/broker/uptime"));
  CHECK(to_remote_topic(rows, "plant/line1/t")->row == &rows[0]);
}

// Mosquitto 2.0.11 sends "hall" as "plant1/hall": findings/mosquitto_bridge_prefixes.sh.
TEST_CASE("the parent of a prefix does not get the name of another topic") {
  const std::vector<BridgeTopic> rows = {{"#", BridgeDirection::both, 1, "hall/", "plant1/"}};
  CHECK(to_remote_topic(rows, "hall/hall")->topic == "plant1/hall");
  CHECK_FALSE(to_remote_topic(rows, "hall"));
  CHECK_FALSE(to_local_topic(rows, "plant1"));
}

TEST_CASE("an operator reads what becomes of a topic, and by which line") {
  const std::vector<BridgeTopic> rows = {{"", BridgeDirection::out, 1, "state", "plant7/state"}};
  const std::vector<std::string> lines = explain_topic(rows, "state");
  REQUIRE(lines.size() == 2);
  CHECK(lines[0] ==
        "published here: 'state' goes out and is 'plant7/state' there (topic = \"\" out 1 state "
        "plant7/state)");
  CHECK(lines[1] == "published there: 'state' does not come in: no line with in or both matches");
}

}  // namespace tandemq
