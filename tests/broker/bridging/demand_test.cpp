#include "broker/bridging/demand.hpp"

#include "broker/operate.hpp"
#include "mqtt/via.hpp"
#include "tests/broker/lab.hpp"

using namespace tandemq;

TEST_CASE("a subscription that another site has made on demand causes no demand") {
  Lab lab;
  std::vector<std::string> noted;
  lab.context().sites.demanded = [&](const std::string& filter) { noted.push_back(filter); };
  lab.join(v5("device")).subscribe("a/#", 1);
  mqtt::Subscribe packet;
  packet.packet_id = 1;
  packet.properties.add(mqtt::PropertyId::subscription_identifier, mqtt::kDemandIdentifier);
  packet.entries.push_back({"b/#", mqtt::QoS::at_least_once, true, true, 1});
  lab.join(v5("site")).send(packet);
  REQUIRE(lab.context().state.subscriptions().size() == 2);
  CHECK(noted == std::vector<std::string>{"a/#"});
  DemandCursor cursor;
  CHECK(scan_demand(lab.context().state, cursor) == noted);
  CHECK(cursor.done);
}

TEST_CASE("a scan for demand takes a session with many subscriptions in pages") {
  Lab lab;
  Client& client = lab.join(v5("scada"));
  for (std::size_t i = 0; i < kOperatePage + 10; ++i) client.subscribe(std::to_string(i), 0);
  DemandCursor cursor;
  const std::size_t first = scan_demand(lab.context().state, cursor).size();
  CHECK_FALSE(cursor.done);
  CHECK(first + scan_demand(lab.context().state, cursor).size() == kOperatePage + 10);
  CHECK(cursor.done);
}
