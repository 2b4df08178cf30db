#include "server/pair/port_report.hpp"

#include "base/text.hpp"
#include "config/listeners/listener_url.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

InterfaceAddress card(const char* label, const char* address, unsigned bits = 24) {
  return {label, true, parse_ip_address(address), bits};
}

std::string listed(const std::vector<IpEndpoint>& endpoints) {
  std::string text;
  for (const IpEndpoint& endpoint : endpoints) append_item(text, format_endpoint(endpoint), " ");
  return text;
}

}  // namespace

TEST_CASE("only the ports that clients use are probed, in the clients' network") {
  Config config;
  config.failover.vip_address = "192.0.2.10/24 2001:db8::10/64";
  config.replication.peer = "198.51.100.2:7400";
  for (const char* url : {"mqtt://0.0.0.0:1", "mqtt://[::]:2", "ws://192.0.2.1:3",
                          "mqtt://127.0.0.1:4", "mqtt://192.0.2.10:5", "mqtt://198.51.100.1:6",
                          "mqtt://0.0.0.0:0", "unix:///run/mq", "mqtt://0.0.0.0:7?proxy=192.0.2.5"})
    config.listeners.push_back(parse_listener_url(url).value());
  std::vector here = {card("lo", "127.0.0.1", 8), card("eth1", "198.51.100.1"),
                      card("eth0", "192.0.2.10"), card("eth0", "192.0.2.1"),
                      card("eth0", "192.0.2.21"), card("eth0", "2001:db8::1", 64)};
  CHECK(listed(client_ports(config, client_addresses(config, here))) ==
        "192.0.2.1:1 [2001:db8::1]:2 192.0.2.1:3");
  for (InterfaceAddress& entry : here) entry.running = entry.label != "eth0";
  CHECK(client_addresses(config, here).empty());
}

TEST_CASE("without a virtual IP address, probes need a single network that both nodes are in") {
  Config config;
  config.replication.peer = "192.0.2.2:7400";
  const InterfaceAddress loopback = card("lo", "127.0.0.1", 8);
  const InterfaceAddress own = card("eth0", "192.0.2.1");
  CHECK(listed(client_addresses(config, {loopback, own})) == "192.0.2.1:0");
  CHECK(client_addresses(config, {own, card("eth1", "198.51.100.1")}).empty());
  for (const char* peer : {"127.0.0.1:7400", "203.0.113.2:7400", "mq-1.mq-peers:7400"}) {
    config.replication.peer = peer;
    CHECK(client_addresses(config, {loopback, own}).empty());
  }
}

TEST_CASE("a port report survives its encoding, and an older peer has none") {
  CHECK_FALSE(parse_port_report(""));
  const IpEndpoint v4{*parse_ip_address("192.0.2.1"), 0};
  const IpEndpoint v6{*parse_ip_address("2001:db8::1"), 1883};
  const PortReport report{{v4}, {v4, v6}, {}, {v6}, {v6, v4}};
  for (const PortReport& sent : {report, PortReport{}})
    CHECK((parse_port_report(format_port_report(sent)) == sent));
  CHECK((parse_port_report("name:1 : [") == PortReport{}));
}

TEST_CASE("a port is blocked only after an unbroken series of lost probes") {
  using enum PortState::Value;
  // Each character is a round: a probe arrives (+), is lost (-), or is not sent (.).
  const auto after = [](std::string_view rounds) {
    PortState state;
    PortState::Value value = unknown;
    for (const char round : rounds) value = state.update(round != '.', round == '+');
    return value;
  };
  CHECK(after("---") == unknown);
  CHECK(after("----") == blocked);
  CHECK(after("+-------+-------.-------") == PortState::Value::open);
  CHECK(after("+--------") == blocked);
  CHECK(after("----+") == PortState::Value::open);
  CHECK(after("----.......-") == blocked);
  CHECK(after("----........") == unknown);
  CHECK(after("+........") == unknown);
}

}  // namespace tandemq
