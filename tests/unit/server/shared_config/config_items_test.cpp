#include "server/shared_config/config_items.hpp"

#include "config/load.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

Config config_of(const std::string& text) {
  const LoadedConfig loaded = make_config(parse_config_text(text, "test.conf"), {});
  REQUIRE_MESSAGE(!any_error(loaded.findings), report_of(loaded.findings));
  return loaded.config;
}

}  // namespace

TEST_CASE("the files of shared listeners are items, each path once") {
  std::string all;
  for (const ItemFile& file :
       item_files(config_of("auth.acl_file = /acl\n"
                            "listener = wss://0.0.0.0:9443?cert=/c&key=/k&auth.acl_file=/acl\n"
                            "listener = mqtts://0.0.0.0:8883?cert=/c&key=/k\n"
                            "listener = mqtts://[::]:8883?cert=/c6&key=/k\n"
                            "listener = mqtts://192.0.2.1:8884?cert=/own&key=/own\n"))) {
    all += file.name + "=" + file.path + " ";
    CHECK(kind_of_item(file.name) != ItemKind::unknown);
  }
  CHECK(all == "passwd= acl=/acl jwt-keys= bridges= 8883.cert=/c 8883.key=/k 8883-2.cert=/c6 ");
}

TEST_CASE("no path, listener, program or rule of the pair is an item") {
  for (const char* const name :
       {"data.dir", "listener", "auth.acl_file", "bridge.file", "vip.command", "auth.http_url",
        "failover.fence_command", "failover.policy", "../8883.key", ".key", "tandemq.conf", ""})
    CHECK_MESSAGE(kind_of_item(name) == ItemKind::unknown, name);
}

TEST_CASE("items replace the settings and files of another node") {
  const Config first = config_of(
      "limits.max_packet_size = 2M\nqueue_full = drop_oldest topic a/#\nqueue_full = drop_oldest "
      "topic b/#\nqueue_full = block\nack = flushed topic a\n");
  ItemContents items = item_settings(first);
  items["acl"] = make_content("topic read #\n");
  items["passwd"] = nullptr;
  items["a.later.setting"] = make_content("1");
  Config second = config_of("auth.password_file = /passwd\nauth.anonymous = true\n");
  FileContents files;
  REQUIRE(apply_items(items, second, files));
  for (const auto& [name, content] : item_settings(second)) CHECK(*content == *items.at(name));
  CHECK(second.queue_full.rules.size() == 2);
  CHECK(second.auth.password_file.empty());
  CHECK(files.read(second.auth.acl_file).value() == "topic read #\n");
  CHECK_FALSE(apply_items({{"limits.max_packet_size", make_content("big")}}, second, files));
}

}  // namespace tandemq
