#include "admin/migrate/mosquitto/mosquitto_settings.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("an option belongs to the listener above it if per_listener_settings says so") {
  std::vector<MosquittoNote> notes;
  const std::string text = "listener 1 # one\nacl_file a\nmax_qos 2\nlistener 2\nacl_file b\n";
  const MosquittoSettings all = read_mosquitto_settings({{"m", text, ""}}, notes);
  REQUIRE(all.listeners.size() == 2);
  CHECK(all.global.find("acl_file")->value == "b");
  CHECK(all.global.find("acl_file")->place == "m:5: acl_file: ");
  CHECK(all.listeners[0].own.find("acl_file") == nullptr);
  CHECK(all.listeners[0].own.find("max_qos")->value == "2");
  CHECK_FALSE(all.is_local_only);
  const MosquittoSettings each =
      read_mosquitto_settings({{"m", "per_listener_settings true\n" + text, ""}}, notes);
  CHECK(each.global.find("acl_file") == nullptr);
  CHECK(each.listeners[0].own.find("acl_file")->value == "a");
  CHECK(notes.empty());
}

TEST_CASE("a plugin has its options, and may be used by several listeners") {
  std::vector<MosquittoNote> notes;
  const MosquittoSettings settings = read_mosquitto_settings(
      {{"m",
        "plugin_load one /x/one.so\nplugin_opt_a 1\nplugin /x/two.so\nauth_opt_a 2\n"
        "listener 1\nplugin_use one\nlistener 2\nplugin_use one\nplugin_use none\n",
        ""}},
      notes);
  REQUIRE(settings.global.plugins.size() == 1);
  CHECK(settings.global.plugins[0]->file == "two.so");
  CHECK(settings.global.plugins[0]->options.at("a").value == "2");
  REQUIRE(settings.listeners[1].own.plugins.size() == 1);
  CHECK(settings.listeners[0].own.plugins == settings.listeners[1].own.plugins);
  CHECK(settings.listeners[0].own.plugins[0]->options.at("a").value == "1");
  CHECK(settings.is_2_1);
}
