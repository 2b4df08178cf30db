#include "cli/setup/pair_plan.hpp"

#include "config/listeners/listener_url.hpp"
#include "config/load.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr const char* kVip = "192.0.2.10/24";

MachineFacts machine(const std::string& node, const std::string& last) {
  MachineFacts facts;
  facts.node = node;
  facts.version = "1.0.0";
  facts.addresses = {{"lo", "127.0.0.1", 8}, {"eth0", "192.0.2." + last, 24}};
  return facts;
}

Config config_of(const std::string& text) {
  const LoadedConfig loaded = make_config(parse_config_text(text, "50-pair.conf"), {});
  REQUIRE_MESSAGE(!any_error(loaded.findings), report_of(loaded.findings));
  return loaded.config;
}

PairPlan plan_of(const MachineFacts& first, const MachineFacts& second, const Config& config = {}) {
  auto plan = pair_plan(kVip, first, second, config);
  REQUIRE_MESSAGE(plan.has_value(), (plan ? "" : plan.error().text));
  return std::move(*plan);
}

bool listens(const Config& config, std::uint16_t port) {
  return std::any_of(
      config.listeners.begin(), config.listeners.end(),
      [&](const ListenerConfig& listener) { return listener.port == port && !is_local(listener); });
}

}  // namespace

TEST_CASE("an offer has the old names of settings, and the files of both nodes do not") {
  const PairPlan plan =
      plan_of(machine("a", "1"), machine("b", "2"), config_of("queue_full = block\n"));
  CHECK(plan.second.settings.find("\nlimits.queue_full = block\n") != std::string::npos);
  const std::string written = parse_offered_settings(plan.second.settings).value().text;
  CHECK(written.find("\nqueue_full = block\n") != std::string::npos);
  CHECK((plan.first.settings + written).find("limits.queue_full") == std::string::npos);
}

TEST_CASE("a plan makes two configurations that name each other") {
  MachineFacts a = machine("a", "1");
  MachineFacts b = machine("b", "2");
  a.gateways = {"198.51.100.1", "192.0.2.254"};
  b.gateways = {"192.0.2.254"};
  const PairPlan plan = plan_of(a, b);
  const Config first = config_of(plan.first.settings);
  const Config second = config_of(plan.second.settings);
  CHECK(plan.vip == "192.0.2.10");
  CHECK(first.node_id == "a");
  CHECK(second.node_id == "b");
  CHECK(first.replication.listen == "192.0.2.1:7400");
  CHECK(first.replication.peer == second.replication.listen);
  CHECK(second.replication.peer == first.replication.listen);
  CHECK(first.failover.gateways == std::vector<std::string>{"192.0.2.254"});
  CHECK(first.failover.vip_address == kVip);
  for (const Config* config : {&first, &second}) {
    CHECK(listens(*config, 1883));
    CHECK(listens(*config, 8883));
  }
  CHECK(plan.first.keepalived.find("virtual_router_id 10") != std::string::npos);
  CHECK(plan.second.keepalived.find("unicast_src_ip 192.0.2.2") != std::string::npos);
}

TEST_CASE("a network that both machines have besides that of the clients is the second path") {
  MachineFacts a = machine("a", "1");
  MachineFacts b = machine("b", "2");
  a.addresses.push_back({"eth1", "fe80::1", 64});
  a.addresses.push_back({"eth1", "10.0.0.1", 30});
  b.addresses.push_back({"eth1", "fe80::2", 64});
  b.addresses.push_back({"eth1", "10.0.0.2", 30});
  const PairPlan plan = plan_of(a, b);
  CHECK(config_of(plan.first.settings).failover.heartbeat_listen == "10.0.0.1:7400");
  CHECK(config_of(plan.first.settings).failover.heartbeat_peer == "10.0.0.2:7400");
  const Config second = parse_offered_settings(plan.second.settings).value().config;
  CHECK(second.replication.fallback_listen == std::vector<std::string>{"10.0.0.2:7400"});
  CHECK(second.replication.fallback_peer == std::vector<std::string>{"10.0.0.1:7400"});

  // The machine that replaces b has only one card.
  const PairPlan fresh = plan_of(a, machine("c", "3"), config_of(plan.first.settings));
  const Config first = config_of(with_addresses_of(fresh.first.settings, plan.first.settings));
  CHECK(first.failover.heartbeat_listen == "192.0.2.1:7400");
  CHECK(first.failover.heartbeat_peer == "192.0.2.3:7400");
  CHECK(first.replication.fallback_peer.empty());
}

TEST_CASE("the second node gets the settings of the first that clients notice, and no others") {
  const Config had = config_of(
      "listener = mqtt://0.0.0.0:1884\nlimits.max_packet_size = 64K\nlog.level = debug\n"
      "auth.password_file = /etc/tandemq/users\nack = local topic a/#\nack = memory topic b/#\n");
  const PairPlan plan = plan_of(machine("a", "1"), machine("b", "2"), had);
  CHECK(plan.first.settings.find("1884") == std::string::npos);  // It has that in another file.
  CHECK(plan.first.settings.find("auth.password_file") == std::string::npos);
  const Config second = config_of(plan.second.settings);
  CHECK(listens(second, 1884));
  CHECK(listens(second, 8883));
  CHECK_FALSE(listens(second, 1883));
  CHECK(second.limits.max_packet_size == 65'536);
  CHECK(second.auth.password_file == "/etc/tandemq/users");
  CHECK(second.acks.size() == 2);
  CHECK(second.log_level == "info");
}

TEST_CASE("files of the first node that would lie elsewhere on the second are refused") {
  Config config;
  config.auth.acl_file = "/srv/acl";
  CHECK(pair_plan(kVip, machine("a", "1"), machine("b", "2"), config)
            .error()
            .text.starts_with("'/srv/acl' is not below /etc/tandemq/"));
}

TEST_CASE("nothing speaks against two machines that fit") {
  CHECK(pair_blockers(kVip, machine("a", "1"), machine("b", "2"), false).empty());
}

TEST_CASE("all that speaks against a pair is said at once") {
  MachineFacts a = machine("a", "1");
  MachineFacts b = machine("a", "2");
  b.version = "1.0.1";
  b.clock_ms = 60'000;
  b.peer = "192.0.2.3:7400";
  b.sessions = 3;
  b.blockers = {"keepalived is missing."};
  b.addresses = {{"eth0", "198.51.100.2", 24}};
  const std::vector<std::string> all = pair_blockers(kVip, a, b, false);
  CHECK(all.size() == 7);
  CHECK(pair_blockers(kVip, a, b, true).size() == 6);  // It may delete the sessions.
  CHECK(all.front() == "a: keepalived is missing.");
  CHECK(all[1] ==
        "a has no address of its own in the network of 192.0.2.10/24; its addresses: "
        "198.51.100.2/24 on eth0.");
}

TEST_CASE("another second node changes addresses only, and a node that is alone has no pair") {
  const PairPlan old = plan_of(machine("a", "1"), machine("b", "2"));
  const PairPlan fresh =
      plan_of(machine("a", "1"), machine("c", "3"), config_of(old.first.settings));
  const Config config = config_of(with_addresses_of(fresh.first.settings, old.first.settings));
  CHECK(config.replication.peer == "192.0.2.3:7400");
  CHECK(listens(config, 8883));
  CHECK(config.failover.vip_address == kVip);
  CHECK(with_addresses_of(old.first.settings, old.first.settings) == old.first.settings);
  const Config alone = config_of(without_pair(old.first.settings));
  CHECK(alone.replication.peer.empty());
  CHECK(alone.failover.vip_address.empty());
  CHECK(listens(alone, 1883));

  const std::string left = without_pair(old.first.settings);
  const PairPlan anew = plan_of(machine("a", "1"), machine("b", "2"), config_of(left));
  const Config again = config_of(with_rest_of(left, anew.first.settings));
  CHECK(listens(again, 1883));
  CHECK(listens(again, 8883));
  CHECK(again.auth.acl_file == kPairRules);
  CHECK(again.replication.peer == "192.0.2.2:7400");
}

TEST_CASE("a follower has the listeners, users and limits of the pair, and none of its addresses") {
  const Config leading = config_of(
      "cluster.id = plant\nlimits.max_packet_size = 64K\nauth.password_file = /etc/tandemq/users\n"
      "listener = mqtt://127.0.0.1:1883\nlistener = mqtt://0.0.0.0:1884\n"
      "listener = mqtt://192.0.2.10:1885\nvip.address = 192.0.2.10/24\n"
      "replication.listen = 192.0.2.1:7400\nreplication.peer = 192.0.2.2:7400\n"
      "replication.secret_file = /etc/tandemq/secret\nfollower.listen = 0.0.0.0:7402\n");
  const auto text = follower_settings("far", {"192.0.2.10:7402"}, leading);
  REQUIRE(text.has_value());
  const Config far = config_of(*text);
  CHECK(far.node_id == "far");
  CHECK(far.cluster_id == "plant");
  CHECK(far.follower.of == std::vector<std::string>{"192.0.2.10:7402"});
  CHECK(far.follower.listen == "0.0.0.0:7402");
  CHECK(far.follower.key_file == kFollowerKey);
  CHECK(far.replication.secret_file.empty());
  CHECK(far.replication.peer.empty());
  CHECK(far.failover.vip_address.empty());
  CHECK(far.limits.max_packet_size == 65'536);
  CHECK(far.auth.password_file == "/etc/tandemq/users");
  REQUIRE(far.listeners.size() == 1);
  CHECK(far.listeners[0].url == "mqtt://0.0.0.0:1884");
  CHECK(config_of(without_pair(*text)).follower.of.empty());
}

TEST_CASE("a follower opens the ports of a pair that has listeners at its own addresses only") {
  const Config leading = config_of(
      "listener = mqtt://192.0.2.10:1885\nlistener = mqtt://192.0.2.1:1885\n"
      "listener = mqtt://[2001:db8::10]:1886\n");
  const Config far = config_of(follower_settings("far", {"[2001:db8::10]:7402"}, leading).value());
  REQUIRE(far.listeners.size() == 2);
  CHECK(far.listeners[0].url == "mqtt://0.0.0.0:1885");
  CHECK(far.listeners[1].url == "mqtt://[::]:1886");
}

TEST_CASE("a follower that has joined by the address of one node also gets that of the other") {
  Config config;
  config.replication.peer = "192.0.2.2:7400";
  config.failover.vip_address = kVip;
  MachineFacts a = machine("a", "1");
  a.addresses.push_back({"eth0", "192.0.2.10", 32});
  using Addresses = std::vector<std::string>;
  CHECK(followed_addresses("192.0.2.10", 7402, a, config) == Addresses{"192.0.2.10:7402"});
  CHECK(followed_addresses("plant.example.com", 7402, a, config) ==
        Addresses{"plant.example.com:7402"});
  CHECK(followed_addresses("192.0.2.1", 7402, a, config) ==
        Addresses{"192.0.2.1:7402", "192.0.2.2:7402"});
}

TEST_CASE("a follower needs no keepalived, but a name and a clock that fit the pair") {
  MachineFacts far = machine("far", "3");
  far.has_keepalived = false;
  const MachineFacts a = machine("a", "1");
  CHECK(follower_blockers(a, "b", far, false).empty());
  CHECK(pair_blockers(kVip, a, far, false).size() == 1);
  far.node = "b";
  far.clock_ms = 5'000;
  far.sessions = 1;
  CHECK(follower_blockers(a, "b", far, false).size() == 3);
  CHECK(follower_blockers(a, "b", far, true).size() == 2);
}

TEST_CASE("a virtual address is one that no machine has, and not that of a network") {
  const MachineFacts a = machine("a", "1");
  CHECK(machine_blockers("192.0.2.10", a).empty());
  for (const char* vip : {"192.0.2.1/24", "192.0.2.0/24", "192.0.2.255", "198.51.100.1/24"}) {
    CAPTURE(vip);
    CHECK(machine_blockers(vip, a).size() == 1);
  }
  MachineFacts leading = a;
  leading.peer = "192.0.2.2:7400";
  leading.addresses.push_back({"eth0", "192.0.2.10", 32});
  CHECK(machine_blockers("192.0.2.10/24", leading).empty());
}

TEST_CASE("a new pair gets flushed unless a disk is slow or an operator has set the mode") {
  for (const bool on_first : {true, false})
    for (const std::int64_t sync_ms : {0, 49, 50, 2'000})
      for (const std::string set : {"", "async", "written", "flushed"}) {
        INFO(on_first, " ", sync_ms, " ", set);
        MachineFacts a = machine("a", "1");
        MachineFacts b = machine("b", "2");
        (on_first ? a : b).mode = set;
        (on_first ? b : a).sync_ms = sync_ms;
        const std::string own = a.mode.empty() ? "" : "replication.mode = " + set + "\n";
        const PairPlan plan = plan_of(a, b, config_of(own));
        const std::string wanted = !set.empty() ? set : sync_ms < 50 ? "flushed" : "written";
        const ReplicationMode mode = config_of("replication.mode = " + wanted).replication.mode;
        CHECK(config_of(own + plan.first.settings).replication.mode == mode);
        CHECK(config_of(plan.second.settings).replication.mode == mode);
        CHECK(plan.notice.starts_with(on_first ? "The disk of b" : "The disk of a") ==
              (set.empty() && sync_ms >= 50));
      }
}

TEST_CASE("a pair keeps its mode and timeouts when a machine is replaced") {
  MachineFacts a = machine("a", "1");
  a.mode = "written";  // The plan then has no line for the mode.
  const std::string common =
      plan_of(a, machine("b", "2")).first.settings + "replication.timeout_ms = 9000\n";
  for (const char* line : {"", "replication.mode = written\n", "replication.mode = flushed\n"})
    for (const std::int64_t sync_ms : {0, 500}) {
      MachineFacts c = machine("c", "3");
      c.sync_ms = sync_ms;
      const Config before = config_of(common + line);
      const PairPlan plan = plan_of(machine("a", "1"), c, before);
      for (const std::string& text :
           {with_addresses_of(plan.first.settings, common + line), plan.second.settings}) {
        CHECK(config_of(text).replication.mode == before.replication.mode);
        CHECK(config_of(text).replication.timeout == 9s);
      }
    }
}

TEST_CASE("a joining machine cannot add settings through its mode") {
  MachineFacts b = machine("b", "2");
  CHECK(parse_machine_facts(to_json(b)).has_value());
  b.mode = "flushed\nvip.command = /bin/true";
  CHECK_FALSE(parse_machine_facts(to_json(b)).has_value());
}

TEST_CASE("both nodes accept clients on each port of the virtual IP, whatever its family") {
  MachineFacts a = machine("a", "1");
  MachineFacts b = machine("b", "2");
  a.addresses.push_back({"eth0", "2001:db8::1", 64});
  b.addresses.push_back({"eth0", "2001:db8::2", 64});
  for (const char* vip : {kVip, "2001:db8::10/64"})
    for (const std::string own :
         {"", "listener = mqtt://0.0.0.0\n", "listener = ws://[::]:80/mqtt?ack=local\n",
          "listener = mqtt://0.0.0.0:1884\nlistener = mqtt://[::]:1884\n"}) {
      INFO(std::string(vip), " ", own);
      const PairPlan plan = pair_plan(vip, a, b, config_of(own)).value();
      CHECK(parse_offered_settings(plan.second.settings).has_value());
      for (const std::string& text : {own + plan.first.settings, plan.second.settings}) {
        const Config config = config_of(text);
        for (const ListenerConfig& listener : config.listeners)
          CHECK(std::ranges::any_of(config.listeners, [&](const ListenerConfig& twin) {
            return twin.port == listener.port && has_listener_for({twin}, vip) &&
                   twin.url.ends_with("/mqtt?ack=local") == listener.websocket.has_value();
          }));
      }
    }
}

TEST_CASE("a listener serves a virtual IP only on that address or the wildcard of its family") {
  const auto serves = [](const std::string& address, const char* vip, bool is_translated = false) {
    return has_listener_for({parse_listener_url(address).value()}, vip, is_translated);
  };
  for (const char* url :
       {"mqtt://0.0.0.0", "mqtt://192.0.2.10", "mqtt://127.0.0.1?proxy=127.0.0.1"})
    CHECK_MESSAGE(serves(url, kVip), url);
  for (const char* url : {"mqtt://[::]", "mqtt://192.0.2.1", "mqtt://localhost", "unix:///run/mq"})
    CHECK_MESSAGE(!serves(url, kVip), url);
  CHECK(serves("mqtt://[2001:db8:0::10]", "2001:db8::10/64"));
  CHECK(serves("mqtt://10.0.0.1", kVip, true));
  CHECK_FALSE(serves("mqtt://0.0.0.0", "2001:db8::10", true));
}

}  // namespace tandemq
