#include "server/shared_config/managed_items.hpp"

#include "config/load.hpp"
#include "config/options/environment.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr const char* kFiles =
    "users.file = /users\nauth.acl_file = /acl\nbridge.file = /bridges\n"
    "listener = mqtts://0.0.0.0:8883?cert=/c&key=/k\n";

Config managing(const std::string& names, const std::vector<std::string>& variables = {}) {
  const LoadedConfig loaded =
      make_config(parse_config_text(kFiles + ("config.managed = " + names), "test.conf"), {},
                  parse_environment(variables));
  REQUIRE_MESSAGE(!any_error(loaded.findings), report_of(loaded.findings));
  return loaded.config;
}

}  // namespace

TEST_CASE("a certificate and its key are one group, and each other managed file is its own") {
  const Config config = managing("8883.key passwd bridges 8883.cert");
  CHECK(check_managed(config).empty());
  CHECK(manages_plain_users(config));
  std::string all;
  for (const auto& [group, files] : managed_groups(config))
    for (const ItemFile& file : files) all += group + "=" + file.path + " ";
  CHECK(all == "bridges=/bridges passwd=/users tls=/c tls=/k ");
}

TEST_CASE("a password file takes the place of users.file") {
  const Config config = managing("passwd", {"TANDEMQ_AUTH_PASSWORD_FILE=/hashes"});
  CHECK_FALSE(manages_plain_users(config));
  CHECK(managed_groups(config).at("passwd").at(0).path == "/hashes");
}

TEST_CASE("config.managed lists only files that the node has, and a certificate with its key") {
  CHECK(report_of(check_managed(managing("jwt-keys 8883.cert"))) ==
        "error: config.managed lists 'jwt-keys', but the settings name shared files only for "
        "passwd, acl, bridges, 8883.cert, 8883.key\n"
        "error: config.managed lists '8883.cert', but a certificate and its key change together, "
        "so list 8883.key too\n");
}

TEST_CASE("an item that a tool or a variable owns says where to change it") {
  const Config config = managing("acl", {"TANDEMQ_MQTT_MAX_QOS=1", "TANDEMQ_LOG_LEVEL=warn"});
  CHECK(owner_note(config, "acl").find("the tool that writes /acl") != std::string::npos);
  CHECK(owner_note(config, "mqtt.max_qos").find("TANDEMQ_MQTT_MAX_QOS") != std::string::npos);
  for (const char* const name : {"passwd", "bridges", "limits.max_inflight", "log.level"})
    CHECK_MESSAGE(owner_note(config, name).empty(), name);
}

}  // namespace tandemq
