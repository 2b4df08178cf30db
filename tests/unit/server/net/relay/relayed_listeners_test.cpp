#include "server/net/relay/relayed_listeners.hpp"

#include "config/listeners/listener_url.hpp"

#include <initializer_list>
#include <optional>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

ListenerConfig listener_of(const std::string& url) {
  return parse_listener_url(url).value();
}

Config pair_with(std::initializer_list<const char*> urls) {
  Config config;
  config.failover.relay = true;
  config.replication.peer = "192.0.2.2:7400";
  config.listeners.clear();
  for (const char* const url : urls) config.listeners.push_back(listener_of(url));
  return config;
}

// Returns the primary's listener for the standby's listener with this URL and index, or -1.
int match(const Config& primary, const std::string& url, std::uint16_t index = 0) {
  const ListenerConfig listener = listener_of(url);
  const auto found = RelayedListeners(primary).find(
      {false, {}, {{}, listener.port}, index, relay_rules_of(listener)});
  return found ? static_cast<int>(*found) : -1;
}

}  // namespace

TEST_CASE("listeners for this machine are relayed only to a peer on this machine") {
  Config config = pair_with({});
  CHECK(is_relayed(listener_of("mqtt://0.0.0.0"), config));
  CHECK(is_relayed(listener_of("mqtt://127.0.0.1?proxy=127.0.0.1"), config));
  CHECK_FALSE(is_relayed(listener_of("mqtt://127.0.0.1"), config));
  config.replication.peer = "127.0.0.1:7401";
  CHECK(is_relayed(listener_of("mqtt://127.0.0.1"), config));
  CHECK_FALSE(is_relayed(listener_of("unix:///run/mqtt.sock"), config));
  config.replication.peer.clear();
  CHECK_FALSE(is_relayed(listener_of("mqtt://0.0.0.0"), config));
}

TEST_CASE("corresponding listeners may differ in address, certificate and order of parameters") {
  const Config primary =
      pair_with({"mqtt://192.0.2.1:1883", "mqtts://192.0.2.1:8883?cert=/a&key=/b&max_qos=1"});
  CHECK(match(primary, "mqtt://192.0.2.2:2883", 1) == 0);
  CHECK(match(primary, "mqtts://0.0.0.0:1883?max_qos=1&key=/d&cert=/c") == 1);
}

TEST_CASE("a listener with other rules never corresponds, even on the same port") {
  const Config primary = pair_with({"mqtt://0.0.0.0", "mqtts://0.0.0.0?cert=/a&key=/b",
                                    "ws://0.0.0.0/a", "ws://127.0.0.1:9002/b"});
  for (const char* const url :
       {"mqtt://0.0.0.0?auth.anonymous=false", "mqtt://0.0.0.0?proxy=192.0.2.9",
        "mqtt://0.0.0.0?mount_point=a/", "ws://0.0.0.0:1883", "ws://0.0.0.0:9002/b",
        "mqtts://0.0.0.0?cert=/a&key=/b&ca=/c&client_cert=required"})
    CHECK_MESSAGE(match(primary, url) == -1, url);
}

TEST_CASE("among listeners with the same rules the port decides, and then the position") {
  const Config primary =
      pair_with({"mqtt://0.0.0.0:1883", "mqtt://[::]:1883", "mqtt://0.0.0.0:1884"});
  CHECK(match(primary, "mqtt://0.0.0.0:1884", 0) == 2);
  CHECK(match(primary, "mqtt://[::]:1883", 1) == 1);
  CHECK(match(primary, "mqtt://0.0.0.0:2884", 2) == 2);
  CHECK(match(primary, "mqtt://0.0.0.0:2885", 7) == 0);
}

}  // namespace tandemq
