#include "cli/setup/keepalived_choice.hpp"

#include "config/config.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

Config settings() {
  Config config;
  config.node_id = "b";
  config.failover.vip_address = "192.0.2.10/24";
  config.failover.vip_role_file = "/run/tandemq/role";
  config.failover.vip_claim_file = "/run/tandemq/claim";
  config.replication.listen = "10.0.0.2:7400";
  config.replication.peer = "10.0.0.1:7400";
  return config;
}

const std::vector<NetworkAddress> kHere = {{"lo", "127.0.0.1", 8},
                                           {"eth1", "10.0.0.2", 24},
                                           {"eth0", "192.0.2.2", 24},
                                           {"eth0", "192.0.2.10", 24},
                                           {"eth0", "2001:db8::2", 64}};

KeepalivedConfig chosen(const Config& config, const KeepalivedOptions& words) {
  const auto choice = choose_keepalived_config(config, words, kHere);
  REQUIRE_MESSAGE(choice.has_value(), choice.error().text);
  return *choice;
}

std::string problem(const Config& config, const KeepalivedOptions& words) {
  const auto choice = choose_keepalived_config(config, words, kHere);
  return choice ? "" : choice.error().text;
}

bool has(const std::string& text, const char* words) {
  return text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("the interface and the own address are those beside the virtual IP, not the virtual IP") {
  const KeepalivedConfig choice = chosen(settings(), {.peer_ip = "192.0.2.1"});
  CHECK(choice.interface == "eth0");
  CHECK(choice.own_address == "192.0.2.2");
  CHECK(choice.peer_address == "192.0.2.1");
  CHECK(choice.node == "b");
  CHECK(choice.vip == "192.0.2.10/24");
  CHECK(choice.router_id == 10);
  CHECK(chosen(settings(), {.peer_ip = "192.0.2.1", .router_id = 7}).router_id == 7);
}

TEST_CASE("the default router id is the last byte of the first virtual address, and never 0") {
  const auto id = [](const char* vip) {
    Config config = settings();
    config.failover.vip_address = vip;
    return chosen(config, {"eth0", "192.0.2.2", "192.0.2.1"}).router_id;
  };
  CHECK(id("192.0.2.255/16") == 255);
  CHECK(id("192.0.2.20 192.0.2.30/24") == 20);
  CHECK(id("2001:db8::110/64") == 16);
  CHECK(id("192.0.2.0/16") == 83);
}

TEST_CASE("the installed router id is that of the instance that tracks the role file") {
  const std::string text =
      "track_file role {\n file /run/role\n}\n"
      "vrrp_instance web {\n virtual_router_id 5\n}\n"
      "vrrp_instance ours {\n virtual_router_id 83\n track_file {\n role\n}\n}\n";
  CHECK(router_id_in(text, "/run/role") == 83);
  CHECK(router_id_in(text, "/run/other") == 0);
}

TEST_CASE("a peer in another network than the clients has to be named") {
  CHECK(has(problem(settings(), {}), "--peer-ip"));
}

TEST_CASE("with one network for clients and replication nothing has to be named") {
  Config config = settings();
  config.failover.vip_address = "10.0.0.10";
  const KeepalivedConfig choice = chosen(config, {});
  CHECK(choice.interface == "eth1");
  CHECK(choice.own_address == "10.0.0.2");
  CHECK(choice.peer_address == "10.0.0.1");
}

TEST_CASE("a virtual IP in a network of its own goes where replication listens, or as named") {
  Config config = settings();
  config.failover.vip_address = "198.51.100.1/32";
  CHECK(chosen(config, {}).interface == "eth1");
  const KeepalivedConfig named =
      chosen(config, {.interface = "eth0", .local_ip = "192.0.2.2", .peer_ip = "192.0.2.1"});
  CHECK(named.own_address == "192.0.2.2");
  config.replication.listen = "0.0.0.0:7400";
  CHECK(has(problem(config, {}), "--interface and --local-ip"));
}

TEST_CASE("an IPv6 virtual IP has an IPv6 address beside it") {
  Config config = settings();
  config.failover.vip_address = "2001:db8::10/64";
  CHECK(chosen(config, {.peer_ip = "2001:db8::1"}).own_address == "2001:db8::2");
}

TEST_CASE("what is not here is taken as the operator says it") {
  const KeepalivedConfig choice =
      chosen(settings(), {.interface = "bond0", .local_ip = "192.0.2.7", .peer_ip = "192.0.2.8"});
  CHECK(choice.interface == "bond0");
  CHECK(choice.own_address == "192.0.2.7");
}

TEST_CASE("a key that is not set is named, with an example") {
  Config config = settings();
  config.failover.vip_claim_file.clear();
  CHECK(has(problem(config, {}), "vip.claim_file = /run/tandemq/claim"));
  config.failover.vip_role_file.clear();
  CHECK(has(problem(config, {}), "vip.role_file = /run/tandemq/role"));
  config.failover.vip_address.clear();
  CHECK(has(problem(config, {}), "vip.address = 192.0.2.10/24"));
}
