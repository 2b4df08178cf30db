#include "config/load.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

LoadedConfig load(std::string_view file, const std::vector<std::string>& words = {}) {
  return make_config(parse_config_text(file, "f"), parse_command_line(words, {}));
}

}  // namespace

TEST_CASE("without a file and a command line everything is default") {
  const LoadedConfig loaded = load("");
  CHECK(report_of(loaded.findings).empty());
  CHECK(loaded.config.node_id == Config{}.node_id);
  REQUIRE(loaded.config.listeners.size() == 1);
  CHECK(loaded.config.listeners[0].url == "mqtt://127.0.0.1:1883");
  CHECK(loaded.config.listeners[0].host == "127.0.0.1");
}

TEST_CASE("the command line wins over the file and the file over the default") {
  const LoadedConfig loaded =
      load("node.id = b\nlog.level = warn\n", {"--log.level=error", "--threads.net=2"});
  CHECK(report_of(loaded.findings).empty());
  CHECK(loaded.config.node_id == "b");
  CHECK(loaded.config.log_level == "error");
  CHECK(loaded.config.threads_net == "2");
}

TEST_CASE("listeners of the command line take the place of the file's") {
  const char* file = "listener = mqtt://[::1]:1\nlistener = mqtt://[::1]:2\n";
  CHECK(load(file).config.listeners.size() == 2);
  const LoadedConfig loaded = load(file, {"--listener=mqtt://localhost:3"});
  REQUIRE(loaded.config.listeners.size() == 1);
  CHECK(loaded.config.listeners[0].port == 3);
}

TEST_CASE("a key that is no list is set once in a source") {
  CHECK(report_of(load("node.id = b\n\nnode.id = b\n").findings) ==
        "error: f:3: node.id was set before, at f:1\n");
  CHECK(report_of(load("", {"--node.id=b", "--node.id=c"}).findings) ==
        "error: command line: node.id was set before, at command line\n");
}

TEST_CASE("everything that is wrong in both sources is reported at once") {
  const LoadedConfig loaded = load("mqtt.max_qos = 3\nnonsense\n", {"--mqtt.max_qos=x", "--y=1"});
  CHECK(report_of(loaded.findings) ==
        "error: f:2: 'nonsense' is neither key = value nor [section]\n"
        "error: f:1: mqtt.max_qos = '3': expected a number from 0 to 2\n"
        "error: command line: unknown key 'y'\n"
        "error: command line: mqtt.max_qos = 'x': expected a number from 0 to 2\n");
}

TEST_CASE("a follower at another site has no virtual address, witness or policy of the pair") {
  const std::string pair =
      "vip.address = 192.0.2.10\nvip.role_file = /run/role\n"
      "witness.etcd = http://etcd:2379\nfailover.policy = heartbeat\n"
      "follower.key_file = /key\n";
  const LoadedConfig loaded =
      make_config(parse_config_text(pair + "follower.of = a:7402\n", "conf"), {});
  CHECK(report_of(loaded.findings).empty());
  CHECK(loaded.config.failover.vip_address.empty());
  CHECK(loaded.config.failover.policy == FailoverPolicy::manual);
  CHECK(loaded.config.witness.etcd.empty());
  CHECK(loaded.config.replication.timeout == 10'000ms);
}

TEST_CASE("rules between options are checked when each option is right") {
  CHECK(any_error(load("node.id = a b\n").findings));
}

TEST_CASE(
    "the disk limits leave half of any disk for the data, and a large disk has the defaults") {
  const Config defaults;
  for (std::uint64_t size = 32U << 20U; size < 1ULL << 50U; size += size / 3) {
    CAPTURE(size);
    const LoadedConfig loaded =
        make_config({}, {}, {}, [size](const std::string&) { return size; });
    CHECK(report_of(loaded.findings).empty());
    const StoreConfig& store = loaded.config.store;
    const std::uint64_t retained = loaded.config.replication.log_keep_bytes;
    CHECK(store.low_bytes + store.min_free_bytes / 2 + retained + 2 * store.log_keep_bytes <=
          size / 2);
    if (size < 8ULL << 30U) continue;
    CHECK(store.low_bytes == defaults.store.low_bytes);
    CHECK(store.min_free_bytes == defaults.store.min_free_bytes);
    CHECK(store.log_keep_bytes == defaults.store.log_keep_bytes);
    CHECK(retained == defaults.replication.log_keep_bytes);
  }
}

TEST_CASE("a disk limit that is set stays, and the others remain consistent with it") {
  const auto small = [](const std::string&) { return std::uint64_t{250'000'000}; };
  const SettingList low = parse_config_text("store.low_bytes = 512M", "f");
  CHECK(make_config(low, {}, {}, small).config.store.low_bytes == (512U << 20U));
  CHECK(make_config({}, low, {}, small).config.store.low_bytes == (512U << 20U));
  CHECK(make_config({}, {}, low, small).config.store.low_bytes == (512U << 20U));
  for (const char* const line : {"store.low_bytes = 0", "store.min_free_bytes = 100M"})
    CHECK(report_of(make_config(parse_config_text(line, "f"), {}, {}, small).findings).empty());
}

}  // namespace tandemq
