#include "broker/bridging/demand.hpp"

#include "broker/operate.hpp"
#include "mqtt/via.hpp"
#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;

TEST_CASE("a subscription that another site has made on demand causes no demand") {
  Fixture fixture;
  std::vector<std::string> noted;
  fixture.context().sites.demanded = [&](const std::string& filter) { noted.push_back(filter); };
  fixture.join(v5("device")).subscribe("a/#", 1);
  mqtt::Subscribe packet;
  packet.packet_id = 1;
  packet.properties.add(mqtt::PropertyId::subscription_identifier, mqtt::kDemandIdentifier);
  packet.entries.push_back({"b/#", mqtt::QoS::at_least_once, true, true, 1});
  fixture.join(v5("site")).send(packet);
  REQUIRE(fixture.context().state.subscriptions().size() == 2);
  CHECK(noted == std::vector<std::string>{"a/#"});
  DemandCursor cursor;
  CHECK(scan_demand(fixture.context().state, cursor) == noted);
  CHECK(cursor.done);
}

TEST_CASE("a scan for demand takes a session with many subscriptions in pages") {
  Fixture fixture;
  Client& client = fixture.join(v5("scada"));
  for (std::size_t i = 0; i < kOperatePage + 10; ++i) client.subscribe(std::to_string(i), 0);
  DemandCursor cursor;
  const std::size_t first = scan_demand(fixture.context().state, cursor).size();
  CHECK_FALSE(cursor.done);
  CHECK(first + scan_demand(fixture.context().state, cursor).size() == kOperatePage + 10);
  CHECK(cursor.done);
}
