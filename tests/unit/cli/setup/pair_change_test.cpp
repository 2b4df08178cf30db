#include "cli/setup/pair_change.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Values = std::vector<std::string>;

const std::vector<NetworkAddress> kAddresses = {
    {"eth0", "192.0.2.1", 24}, {"eth0", "192.0.2.7", 24}, {"eth1", "10.9.0.1", 24}};

std::string keepalived_with(const std::string& own, const std::string& peer) {
  return "  unicast_src_ip " + own + "\n  unicast_peer {\n    " + peer + "\n  }\n";
}

const std::string kKeepalived = keepalived_with("192.0.2.1", "192.0.2.2");

Config node_a() {
  Config config;
  config.replication.listen = "192.0.2.1:7400";
  config.replication.peer = "192.0.2.2:7400";
  config.failover.heartbeat_listen = "10.9.0.1:7400";
  config.failover.heartbeat_peer = "10.9.0.2:7400";
  config.failover.vip_address = "192.0.2.10/24";
  return config;
}

template <class T>
bool fails_with(const Result<T>& result, const char* words) {
  return !result && result.error().text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("settings are replaced in place, deleted and appended, and other lines stay") {
  CHECK(with_settings("# a = 0\na=1\nb = 2\n a = 3\nc = 4",
                      {{"a", {"5", "6"}}, {"c", {}}, {"d", {"7"}}}) ==
        "# a = 0\na = 5\na = 6\nb = 2\nd = 7\n");
}

TEST_CASE("a gateway must be a third machine") {
  Config config = node_a();
  config.replication.fallback_peer = {"10.8.0.2:7400"};
  const std::string keepalived = keepalived_with("192.0.2.1", "192.0.2.3") + "  192.0.2.10/24\n";
  for (const char* address : {"127.0.0.2", "::1", "0.0.0.0", "224.0.0.1", "192.0.2.7", "192.0.2.2",
                              "10.9.0.2", "10.8.0.2", "192.0.2.3", "192.0.2.10"})
    CHECK_MESSAGE(!is_third_machine(address, config, keepalived, kAddresses), address);
  CHECK(is_third_machine("192.0.2.254", config, keepalived, kAddresses));
}

TEST_CASE("without keepalived a node may get an address in another network") {
  Config config = node_a();
  const auto of_peer = plan_address(config, "", false, "198.51.100.9", kAddresses).value();
  CHECK(of_peer.settings.at("replication.peer") == Values{"198.51.100.9:7400"});
  CHECK(of_peer.settings.at("heartbeat.peer") == Values{"10.9.0.2:7400"});
  CHECK(of_peer.keepalived_conf.empty());
  config.replication.listen = "10.0.0.2:7400";
  const std::vector<NetworkAddress> here = {{"eth1", "10.0.0.2", 32}, {"eth1", "10.0.0.7", 32}};
  const auto own = plan_address(config, "", true, "10.0.0.7", here).value();
  CHECK(own.settings.at("replication.listen") == Values{"10.0.0.7:7400"});
  CHECK(own.settings.at("replication.fallback_listen") == Values{"10.0.0.2:7400"});
  CHECK_FALSE(is_third_machine("192.0.2.10", config, "", here));
}

TEST_CASE("heartbeats on the replication network follow a node to its new address") {
  Config config = node_a();
  config.failover.heartbeat_peer = config.replication.peer;
  for (const std::string address : {"192.0.2.9", "198.51.100.9"})
    CHECK(plan_address(config, "", false, address, kAddresses)->settings.at("heartbeat.peer") ==
          Values{address + ":7400"});
}

TEST_CASE("a node with a new address listens on the old one for as long as it has it") {
  const auto plan = plan_address(node_a(), kKeepalived, true, "192.0.2.7", kAddresses).value();
  CHECK(plan.settings.at("replication.listen") == Values{"192.0.2.7:7400"});
  CHECK(plan.settings.at("replication.fallback_listen") == Values{"192.0.2.1:7400"});
  CHECK(plan.settings.at("heartbeat.listen") == Values{"10.9.0.1:7400"});
  CHECK(plan.keepalived_conf == keepalived_with("192.0.2.7", "192.0.2.2"));

  Config changed = node_a();
  changed.replication.listen = "192.0.2.7:7400";
  changed.replication.fallback_listen = {"192.0.2.1:7400"};
  CHECK(plan_address(changed, plan.keepalived_conf, true, "192.0.2.7", kAddresses)->settings ==
        plan.settings);
  CHECK(plan_address(node_a(), kKeepalived, true, "192.0.2.7", {kAddresses[1]})
            ->settings.at("replication.fallback_listen")
            .empty());
}

TEST_CASE("the peer's new address replaces only the one in the same network") {
  const auto plan = plan_address(node_a(), kKeepalived, false, "10.9.0.8", kAddresses).value();
  CHECK(plan.settings.at("heartbeat.peer") == Values{"10.9.0.8:7400"});
  CHECK(plan.settings.at("replication.peer") == Values{"192.0.2.2:7400"});
  CHECK(plan.keepalived_conf == kKeepalived);
  CHECK(plan_address(node_a(), kKeepalived, false, "192.0.2.8", kAddresses)->keepalived_conf ==
        keepalived_with("192.0.2.1", "192.0.2.8"));
}

TEST_CASE("an address that would not work is refused") {
  const auto plan = [](bool is_own, const char* address) {
    return plan_address(node_a(), kKeepalived, is_own, address, kAddresses);
  };
  CHECK(fails_with(plan(true, "b.example"), "is not an IP address"));
  CHECK(fails_with(plan(false, "192.0.2.10"), "is a virtual address"));
  CHECK(fails_with(plan(true, "192.0.2.8"), "add it first"));
  CHECK(fails_with(plan(false, "192.0.2.7"), "not of the other one"));
  CHECK(fails_with(plan(false, "203.0.113.8"), "in no network"));
}

TEST_CASE("the old replication network becomes the fallback and the second path") {
  CHECK(plan_network(node_a(), "10.9.0.0/24", "", kAddresses).value() ==
        SettingValues{{"replication.listen", {"10.9.0.1:7400"}},
                      {"replication.peer", {"10.9.0.2:7400"}},
                      {"replication.fallback_listen", {"192.0.2.1:7400"}},
                      {"replication.fallback_peer", {"192.0.2.2:7400"}},
                      {"heartbeat.listen", {"192.0.2.1:7400"}},
                      {"heartbeat.peer", {"192.0.2.2:7400"}}});
  CHECK(plan_network(node_a(), "192.0.2.0/24", "", kAddresses)->size() == 2);

  Config moved = node_a();  // The peer may still use the network before the last one.
  moved.replication.fallback_listen = {"192.0.2.7:7400"};
  moved.replication.fallback_peer = {"203.0.113.2:7400"};
  const auto again = plan_network(moved, "10.9.0.0/24", "", kAddresses).value();
  CHECK(again.at("replication.fallback_listen") == Values{"192.0.2.1:7400", "192.0.2.7:7400"});
  CHECK(again.at("replication.fallback_peer") == Values{"203.0.113.2:7400", "192.0.2.2:7400"});

  Config third = node_a();
  third.failover.heartbeat_listen = "203.0.113.1:7400";
  third.failover.heartbeat_peer = "203.0.113.2:7400";
  CHECK(fails_with(plan_network(third, "10.9.0.0/24", "", kAddresses), "--peer"));
  CHECK_FALSE(
      plan_network(third, "10.9.0.0/24", "10.9.0.2", kAddresses)->contains("heartbeat.peer"));
  CHECK(fails_with(plan_network(third, "10.8.0.0/24", "10.8.0.2", kAddresses), "no address in"));
  CHECK(fails_with(plan_network(third, "10.9.0.1", "", kAddresses), "is not a network"));
}

}  // namespace tandemq
