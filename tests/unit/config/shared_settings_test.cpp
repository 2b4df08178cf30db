#include "config/shared_settings.hpp"

#include "config/load.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("what clients meet is alike on both nodes, what is about one machine is not") {
  CHECK(is_shared(*find_option("auth.password_file")));
  CHECK(is_shared(*find_option("limits.max_packet_size")));
  CHECK(is_shared(*find_option("ack")));
  CHECK_FALSE(is_shared(*find_option("data.dir")));
  CHECK_FALSE(is_shared(*find_option("replication.peer")));
}

TEST_CASE("the files of the shared settings are listed once each") {
  const LoadedConfig loaded = make_config(
      parse_config_text("auth.password_file = /p\nauth.acl_file = /a\n"
                        "listener = mqtts://[::]:1?cert=/c&key=/k\n"
                        "listener = mqtts://[::]:2?cert=/c&key=/k\nreplication.secret_file = /s\n"
                        "listener = mqtt://[::]:3?auth.password_file=/q&auth.acl_file=\n",
                        "f"),
      {});
  CHECK(shared_files(loaded.config) == std::vector<std::string>{"/p", "/a", "/c", "/k", "/q"});
  CHECK(listener_file(loaded.config.listeners.back(), "auth.password_file") == "/q");
}

}  // namespace tandemq
