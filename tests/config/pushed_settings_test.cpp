#include "config/pushed_settings.hpp"

#include "config/load.hpp"
#include "config/options.hpp"
#include "ctl/pair_certificate.hpp"

#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

// A node with its configuration and the files on its disk.
struct Side {
  std::string text;
  std::map<std::string, std::string> disk;
  PushedFiles kept;

  [[nodiscard]] ReadFile read() const {
    return [this](const std::string& path) -> Result<std::string> {
      const auto found = disk.find(path);
      if (found == disk.end()) return failure("'" + path + "' cannot be read");
      return found->second;
    };
  }
  [[nodiscard]] Config own() const {
    return make_config(parse_config_text(text, "conf"), {}).config;
  }
  [[nodiscard]] Config in_force() const {
    const LoadedConfig loaded =
        make_config(parse_config_text(text, "conf"), {},
                    settings_of(still_in_force(kept, own(), read()), "/data"));
    CHECK_FALSE(any_error(loaded.findings));
    return loaded.config;
  }
  void take_from(const Side& other) {
    const auto pushed = pushed_files(other.in_force(), other.read());
    REQUIRE_MESSAGE(pushed.has_value(), pushed.error().text);
    kept = kept_of(*pushed, own(), read());
    for (const auto& [name, content] : kept) disk["/data/" + name] = content;
  }
  [[nodiscard]] std::string value(const char* key) const {
    return value_of(in_force(), *find_option(key));
  }
};

}  // namespace

TEST_CASE("of what was pushed a node keeps what differs from its own") {
  const Side a{
      "auth.password_file = /users\nlimits.max_inflight = 7\nmqtt.max_qos = 1\n"
      "ack = memory topic a/#\nnode.id = a\n",
      {{"/users", "anna:x"}},
      {}};
  Side b{
      "auth.password_file = /b/users\nmqtt.max_qos = 1\nqueue_full = block topic b\nnode.id = b\n",
      {{"/b/users", "anna:x"}},
      {}};
  b.take_from(a);
  CHECK(b.value("auth.password_file") == "/b/users");
  CHECK(b.value("limits.max_inflight") == "7");
  CHECK(b.value("ack") == "memory topic a/#");
  CHECK(b.value("queue_full").empty());
  CHECK(b.value("node.id") == "b");
  CHECK(b.kept.size() == 2);
  CHECK(b.kept.at(kPushedSettings).find("max_qos") == std::string::npos);
}

TEST_CASE("the last change of a setting or of its file wins, on whichever node") {
  Side a{"auth.password_file = /users\nlimits.max_inflight = 7\n", {{"/users", "new"}}, {}};
  Side b{"auth.password_file = /users\n", {{"/users", "old"}}, {}};
  b.take_from(a);
  CHECK(b.value("auth.password_file") == "/data/auth.password_file");
  CHECK(b.disk.at("/data/auth.password_file") == "new");

  b.disk["/users"] = "edited on b";
  CHECK(b.value("auth.password_file") == "/users");
  CHECK(b.value("limits.max_inflight") == "7");
  b.text += "limits.max_inflight = 8\n";
  CHECK(b.value("limits.max_inflight") == "8");

  a.take_from(b);
  CHECK(a.disk.at(a.value("auth.password_file")) == "edited on b");
  CHECK(a.value("limits.max_inflight") == "8");
  b.take_from(a);
  CHECK(b.value("auth.password_file") == "/users");
  CHECK(b.kept.size() == 2);
}

TEST_CASE("a follower at another site gets what clients meet, and nothing of the pair") {
  const Side a{
      "limits.max_inflight = 7\nheartbeat.timeout_ms = 700\nvip.address = 192.0.2.10\n"
      "listener = mqtt://192.0.2.10:1883\nlistener = mqtt://0.0.0.0:1884\n",
      {},
      {}};
  const auto files = followers_files(a.own(), a.read());
  REQUIRE(files.has_value());
  const std::string& settings = files->at(kPushedSettings);
  CHECK(settings.find("limits.max_inflight = 7\n") != std::string::npos);
  CHECK(settings.find("listener = mqtt://0.0.0.0:1884\n") != std::string::npos);
  for (const char* key : {"heartbeat.", "vip.", "192.0.2.10", "follower."})
    CHECK_MESSAGE(settings.find(key) == std::string::npos, key);
}

TEST_CASE("an empty value is pushed, too") {
  const Side a{"", {}, {}};
  Side b{"auth.acl_file = /rules\nfailover.gateway = 192.0.2.1\n", {{"/rules", "topic a"}}, {}};
  b.take_from(a);
  CHECK(b.value("auth.acl_file").empty());
  CHECK(b.value("failover.gateway").empty());
}

TEST_CASE("listeners at every address are copied, those at an address of one machine are not") {
  const Side a{
      "vip.address = 192.0.2.9/24\nlistener = mqtt://0.0.0.0:1883\n"
      "listener = mqtt://192.0.2.1:1884\nlistener = mqtt://192.0.2.9:1885\n",
      {},
      {}};
  Side b{
      "vip.address = 192.0.2.9/24\nlistener = mqtt://127.0.0.1:1886\nlistener = mqtt://[::]:1887\n",
      {},
      {}};
  SUBCASE("they are added") {
    b.take_from(a);
    CHECK(b.value("listener") ==
          "mqtt://127.0.0.1:1886, mqtt://0.0.0.0:1883, mqtt://192.0.2.9:1885");
  }
  SUBCASE("a node that has none of them takes none away") {
    b.take_from(Side{"vip.address = 192.0.2.9/24\nlistener = mqtt://192.0.2.1:1884\n", {}, {}});
    CHECK(b.value("listener") == "mqtt://127.0.0.1:1886, mqtt://[::]:1887");
  }
}

TEST_CASE("a certificate is replaced by its renewal, and not by that of another machine") {
  const auto certificate = [](const std::vector<std::string>& names) {
    return make_pair_certificate(names).value().certificate;
  };
  const std::string listener = "listener = mqtts://0.0.0.0:8883?cert=/tls/a%2Cb.crt&key=/tls/key";
  Side a{listener + "&min_version=1.3\n",
         {{"/tls/a,b.crt", certificate({"pair.example"})}, {"/tls/key", "new key"}},
         {}};
  Side b{listener + "\n", {{"/tls/a,b.crt", ""}, {"/tls/key", "key"}}, {}};
  std::string folder;
  SUBCASE("for the same names") {
    b.disk["/tls/a,b.crt"] = certificate({"pair.example"});
    b.take_from(a);
    CHECK(
        b.value("listener") ==
        "mqtts://0.0.0.0:8883?cert=/data/listener.1.cert&key=/data/listener.1.key&min_version=1.3");
    CHECK(b.disk.at("/data/listener.1.key") == "new key");
  }
  SUBCASE("for other names") {
    b.disk["/tls/a,b.crt"] = certificate({"b.example"});
    b.take_from(a);
    CHECK(b.value("listener") ==
          "mqtts://0.0.0.0:8883?cert=/tls/a%2Cb.crt&key=/tls/key&min_version=1.3");
    CHECK(b.kept.size() == 2);
  }
}

TEST_CASE("what cannot be copied is an error, and what only a newer version knows is left out") {
  const Side a{"auth.acl_file = /missing\n", {}, {}};
  CHECK(pushed_files(a.own(), a.read()).error().text == "'/missing' cannot be read");
  Config strange;
  strange.mqtt.server_reference = "a #b";
  CHECK_FALSE(pushed_files(strange, a.read()).has_value());

  const PushedFiles newer = {
      {kPushedSettings, "limits.of_tomorrow = 1\nlimits.max_inflight = 3\ndata.dir = /x\n"}};
  const PushedFiles kept = kept_of(newer, Config{}, a.read());
  const SettingList list = settings_of(kept, "/data");
  REQUIRE(list.settings.size() == 1);
  CHECK(list.settings[0].key == "limits.max_inflight");
  // The daemon's user can write the file that is kept.
  CHECK(settings_of(newer, "/data").settings.size() == 1);
}

}  // namespace tandemq
