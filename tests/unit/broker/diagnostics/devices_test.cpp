#include "broker/diagnostics/devices.hpp"

#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/packets.hpp"
#include "tests/unit/broker/recorded.hpp"

#include <functional>
#include <map>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

// Walks all pages, and calls `between` after each with its number.
std::map<std::string, DeviceReport> devices_of(Fixture& fixture,
                                               const std::function<void(int)>& between = nullptr) {
  std::map<std::string, DeviceReport> devices;
  int page = 0;
  LastVisits visits = last_visits(recorded(fixture, timeline::Kind::connected,
                                           timeline::Kind::disconnected, timeline::Kind::refused));
  for (DeviceCursor cursor; !cursor.done;) {
    for (const DeviceReport& report : list_devices(fixture.context(), visits, cursor))
      CHECK(devices.emplace(report.client_id, report).second);
    if (between) between(++page);
  }
  return devices;
}

Client& join_as_tandemqctl(Fixture& fixture, const char* client_id) {
  Origin origin;
  origin.admin = true;
  origin.address = kAdminClientAddress;
  Client& client = fixture.open(origin);
  client.send(v5(client_id));
  REQUIRE(client.next().starts_with("CONNACK"));
  return client;
}

}  // namespace

TEST_CASE("devices are connected clients, offline sessions and visitors, with their reasons") {
  Fixture fixture;
  Client& here = fixture.join(v5("here"));
  Client& away = fixture.join(v5("away", 3'600));
  away.subscribe("orders", 1);
  away.lose();
  const Instant left_at = fixture.now;
  fixture.advance(1s);
  fixture.join(v5("visitor")).disconnect();
  here.publish("orders", "x", 1);
  join_as_tandemqctl(fixture, "tandemqctl-1");
  join_as_tandemqctl(fixture, "tandemqctl-2").disconnect();

  const auto devices = devices_of(fixture);
  REQUIRE(devices.size() == 3);
  CHECK(devices.at("here").connected);
  CHECK(devices.at("here").reason.empty());
  CHECK(devices.at("away").persistent);
  CHECK(devices.at("away").queued_count == 1);
  CHECK(devices.at("away").subscriptions == 1);
  CHECK(devices.at("away").since.ms == left_at.ms);
  CHECK(devices.at("away").reason == "The connection ended: lost");
  CHECK_FALSE(devices.at("visitor").connected);
  CHECK(devices.at("visitor").reason == "It disconnected normally");
}

TEST_CASE("a refused client is an offline device") {
  Fixture fixture(quiet(), {Anonymous::nowhere, {}, {}});
  fixture.connect(v5("stranger"));
  fixture.advance(5s);
  CHECK(devices_of(fixture).at("stranger").reason.starts_with("It was refused: "));
}

TEST_CASE("a device that leaves or returns during the walk is listed once") {
  Fixture fixture;
  Client& leaves = fixture.join(v5("leaves"));
  fixture.join(v5(std::string(600, 'x')));
  fixture.join(v5("returns")).disconnect();
  const auto devices = devices_of(fixture, [&](int page) {
    if (page != 1) return;
    leaves.disconnect();
    fixture.join(v5("returns"));
  });
  CHECK(devices.size() == 3);
  CHECK(devices.at("returns").connected);
}
