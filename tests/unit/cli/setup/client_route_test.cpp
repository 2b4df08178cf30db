#include "cli/setup/client_route.hpp"

#include "cli/setup/pair_files.hpp"
#include "config/load.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Texts = std::vector<std::string>;

constexpr const char* kScripts = "/usr/libexec/tandemq";
constexpr const char* kEtcd = "http://10.0.3.5:2379";

// Returns a machine of a cloud: a public address, the floating one, and a subnet of its own.
MachineFacts cloud_machine(const std::string& node, const std::string& number) {
  MachineFacts facts;
  facts.node = node;
  facts.has_keepalived = false;
  facts.gateways = {"172.31.1.1"};
  facts.addresses = {{"lo", "127.0.0.1", 8},
                     {"eth0", "203.0.113.10", 32},
                     {"eth0", "198.51.100." + number, 32},
                     {"eth1", "10.0." + number + ".4", 24}};
  return facts;
}

// The listener of `pair create` accepts IPv4 on an IPv6 socket.
FourTuple link_of(const std::string& ours, const std::string& theirs) {
  return {{parse_ip_address("::ffff:" + ours).value(), kPairPort},
          {parse_ip_address("::ffff:" + theirs).value(), 40'000}};
}

Config config_of(const std::string& text) {
  const LoadedConfig loaded = make_config(parse_config_text(text, "50-pair.conf"), {});
  REQUIRE_MESSAGE(!any_error(loaded.findings), report_of(loaded.findings));
  return loaded.config;
}

Json balanced(Json arguments = Json::object()) {
  arguments.update({{"behind_balancer", true}, {"witness", kEtcd}});
  return arguments;
}

Json floating(const std::string& move_with) {
  return {{"vip", "203.0.113.10/32"}, {"move_with", move_with}, {"witness", kEtcd}};
}

ClientRoute route_of(const Json& arguments) {
  return parse_client_route(arguments, {}, kScripts).value();
}

PairPlan plan_of(const ClientRoute& route, const Config& config = {},
                 const std::string& second = "2") {
  return route_plan(route, cloud_machine("a", "1"), cloud_machine("b", second),
                    link_of("10.0.1.4", "10.0." + second + ".4"), config, 0)
      .value();
}

Result<std::vector<ConfigFile>> joined(const PairPlan& plan, const Texts& commands) {
  return parse_offer(make_offer(plan.second.settings, {}).value(), cloud_machine("b", "2"),
                     commands);
}

}  // namespace

TEST_CASE("a pair behind a balancer relays, has a witness, and needs no common network") {
  const ClientRoute route = route_of(balanced());
  const PairPlan plan = plan_of(route);
  CHECK(plan.vip.empty());
  CHECK(config_of(plan.first.settings).replication.peer == "10.0.2.4:7400");
  CHECK(config_of(plan.second.settings).replication.peer == "10.0.1.4:7400");
  for (const PairPlan::Node* node : {&plan.first, &plan.second}) {
    const Config config = config_of(node->settings);
    CHECK(config.failover.relay);
    CHECK(config.witness.etcd == Texts{kEtcd});
    CHECK(config.failover.gateways.empty());
    CHECK(config.admin_http.starts_with("https://0.0.0.0:9883"));
    CHECK(node->settings.find("vip.") == std::string::npos);
    CHECK(node->keepalived.empty());
  }
  const std::vector<ConfigFile> files = joined(plan, {}).value();
  REQUIRE(files.size() == 1);
  CHECK(files[0].content == plan.second.settings);
}

TEST_CASE("both listeners of both nodes expect the PROXY protocol from the named balancers") {
  const PairPlan plan = plan_of(route_of(balanced({{"proxy", "10.0.0.20,10.0.9.0/24"}})));
  for (const PairPlan::Node* node : {&plan.first, &plan.second}) {
    const Config config = config_of(node->settings);
    REQUIRE(config.listeners.size() == 2);
    for (const ListenerConfig& listener : config.listeners) CHECK(listener.proxies.size() == 2);
  }
}

TEST_CASE("a floating address gets its script and checks on both nodes, and no keepalived") {
  const PairPlan plan = plan_of(route_of(floating("hetzner")));
  CHECK(plan.vip == "203.0.113.10");
  for (const PairPlan::Node* node : {&plan.first, &plan.second}) {
    const FailoverConfig failover = config_of(node->settings).failover;
    CHECK(has_floating_address(failover));
    CHECK(failover.vip_address == "203.0.113.10");
    CHECK(failover.vip_command == "/usr/libexec/tandemq/vip-hetzner");
    CHECK(failover.vip_check_interval == 30s);
    CHECK_FALSE(failover.relay);
    CHECK(node->keepalived.empty());
  }
  CHECK(joined(plan, shipped_commands(kScripts)).value().size() == 1);
}

TEST_CASE("the joining machine runs another program only if its own operator names it") {
  const PairPlan plan = plan_of(route_of(floating("/opt/move zone-1")));
  const auto refused = joined(plan, shipped_commands(kScripts));
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().text.ends_with("--move-with='/opt/move zone-1'"));
  CHECK(joined(plan, {"/opt/move zone-1"}).has_value());
}

TEST_CASE("a machine that replaces a node gets the route of the pair, and each setting once") {
  for (const Json& arguments : {balanced({{"proxy", "10.0.0.20"}}), floating("aws")}) {
    PairPlan old = plan_of(route_of(arguments));
    old.first.settings += "failover.gateway = 10.0.3.1\n";
    const Config running = config_of(old.first.settings);
    const PairPlan fresh = plan_of(client_route_of(running), running, "3");
    const Config first = config_of(with_addresses_of(fresh.first.settings, old.first.settings));
    const Config second = config_of(fresh.second.settings);
    CHECK(first.replication.peer == "10.0.3.4:7400");
    for (const Config* config : {&first, &second}) {
      CHECK(config->witness.etcd == Texts{kEtcd});
      CHECK(config->failover.gateways == Texts{"10.0.3.1"});
      CHECK(config->failover.relay == running.failover.relay);
      CHECK(config->failover.vip_command == running.failover.vip_command);
      CHECK(config->failover.vip_check_interval == running.failover.vip_check_interval);
      REQUIRE(config->listeners.size() == 2);
      CHECK(config->listeners[0].url == running.listeners[0].url);
    }
  }
}

TEST_CASE("a pair with keepalived may have a witness from its start") {
  MachineFacts a = cloud_machine("a", "1");
  MachineFacts b = cloud_machine("b", "2");
  b.addresses = {{"eth1", "10.0.1.5", 24}};
  const ClientRoute route = route_of({{"vip", "10.0.1.10/24"}, {"witness", kEtcd}});
  const PairPlan plan = route_plan(route, a, b, {}, {}, 0).value();
  CHECK(config_of(plan.second.settings).witness.etcd == Texts{kEtcd});
  CHECK_FALSE(plan.second.keepalived.empty());
}

TEST_CASE("the nodes replicate over a private network if they have one, and never through NAT") {
  const ClientRoute route = route_of(floating("aws"));
  MachineFacts a = cloud_machine("a", "1");
  const MachineFacts b = cloud_machine("b", "2");
  CHECK(inviting_address(route, a, {}) == "10.0.1.4");
  CHECK(route_blockers(route, a).empty());
  CHECK(route_blockers(route, a, b, link_of("10.0.1.4", "10.0.2.4"), false).empty());
  for (const FourTuple& link :
       {link_of("10.0.1.4", "192.0.2.77"), link_of("203.0.113.10", "10.0.2.4")}) {
    const Texts blockers = route_blockers(route, a, b, link, false);
    REQUIRE(blockers.size() == 1);
    CHECK(blockers[0].ends_with("with the private address of a."));
  }
  a.addresses.pop_back();
  CHECK(inviting_address(route, a, {}) == "198.51.100.1");
  a.addresses.pop_back();
  CHECK(route_blockers(route, a).size() == 1);
}

TEST_CASE("arguments of 'pair create' that do not fit are refused with the option to change") {
  const auto error = [](const Json& arguments, const std::string& settings = "") {
    const auto route = parse_client_route(arguments, config_of(settings), kScripts);
    return route ? std::string("none") : route.error().text;
  };
  const std::vector<std::pair<Json, std::string>> cases = {
      {Json::object(), "needs VIP"},
      {Json{{"behind_balancer", true}}, "needs a witness"},
      {Json{{"vip", "203.0.113.10"}, {"move_with", "aws"}}, "needs a witness"},
      {Json{{"vip", "mq.example.com"}, {"move_with", "aws"}}, "not an IP address"},
      {Json{{"vip", "192.0.2.10/24"}, {"proxy", "10.0.0.20"}}, "needs --behind-balancer"},
      {Json{{"behind_balancer", true}, {"witness", "http://a\nack = local"}}, "without spaces"},
      {Json{{"behind_balancer", true}, {"witness", "w:7404/east"}}, "use --witness=built-in"},
      {balanced({{"vip", "192.0.2.10"}}), "leave out VIP"},
      {balanced({{"proxy", "balancer"}}), "--proxy: "},
      {balanced({{"name", ""}}), "--name=: "},
      {floating("azure"), "expected hetzner, aws, or"}};
  for (const auto& test_case : cases) {
    const std::string text = error(test_case.first);
    CHECK_MESSAGE(text.find(test_case.second) != std::string::npos, text);
  }
  CHECK(error(balanced({{"proxy", "10.0.0.20"}}), "listener = mqtt://0.0.0.0:1884\n")
            .starts_with("--proxy does not change"));
  const std::string has_etcd = std::string("witness.etcd = ") + kEtcd + "\n";
  CHECK(error(balanced(), has_etcd).ends_with("leave out --witness."));
  CHECK(error(Json{{"behind_balancer", true}}, has_etcd) == "none");
}

}  // namespace tandemq
