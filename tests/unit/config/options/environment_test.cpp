#include "config/options/environment.hpp"

#include "base/text.hpp"
#include "config/load.hpp"
#include "config/options/options.hpp"
#include "config/text_files.hpp"

#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Texts = std::vector<std::string>;

LoadedConfig load(const Texts& variables, std::string_view file = "", const Texts& words = {}) {
  LoadedConfig loaded = make_config(parse_config_text(file, "f"), parse_command_line(words, {}),
                                    parse_environment(variables));
  name_variables(loaded.findings, loaded.config);
  return loaded;
}

}  // namespace

TEST_CASE("the manual names each key whose values are not separated by spaces") {
  const std::string page = read_text_file("docs/man/tandemqd.8").value();
  const std::size_t begin = page.find("Spaces separate the values too, except for ");
  REQUIRE(begin != std::string::npos);
  const Texts words = split_words(page.substr(begin, page.find(".\n", begin) - begin), " ,\n");
  const std::set<std::string> named(words.begin(), words.end());
  for (const ConfigOption& option : config_options()) {
    CAPTURE(option.key);
    CHECK(named.contains(std::string(option.key)) == takes_rules(option));
  }
}

TEST_CASE("each key has a variable of its own") {
  std::set<std::string> names = {std::string(kUsersVariable), "TANDEMQ_SOCKET",
                                 "TANDEMQ_LOGIN_CACHE_DIR"};
  for (const ConfigOption& option : config_options()) {
    CAPTURE(option.key);
    const std::string name = variable_of(option.key);
    CHECK(names.insert(name).second);
    CHECK(is_alphanumeric_or("_", name));
    // Kubernetes and Docker would set such a variable for a Service or a link.
    for (const char* const end : {"_PORT", "_SERVICE_HOST", "_NAME"})
      CHECK_FALSE(name.ends_with(end));
    const SettingList list = parse_environment({name + "=1"});
    REQUIRE(list.settings.size() == 1);
    CHECK(list.settings[0].key == option.key);
  }
}

TEST_CASE("options win over variables, and variables over files") {
  const LoadedConfig loaded =
      load({"TANDEMQ_NODE_ID=env\n", "TANDEMQ_LOG_LEVEL=warn", "PATH=/bin"},
           "node.id = file\nlog.level = debug\nthreads.net = 2\n", {"--log.level=error"});
  CHECK(report_of(loaded.findings).empty());
  CHECK(loaded.config.node_id == "env");
  CHECK(loaded.config.log_level == "error");
  CHECK(loaded.config.threads_net == "2");
  CHECK(loaded.config.variable_keys == Texts{"node.id"});
}

TEST_CASE("the variable of a repeatable key replaces the list of the files") {
  const LoadedConfig loaded =
      load({"TANDEMQ_LISTENER=mqtt://[::1]:2 mqtt://[::1]:3\nmqtt://[::1]:4",
            "TANDEMQ_QUEUE_FULL=block topic a/#\n\n  reject topic b/#\n"},
           "listener = mqtt://[::1]:1\nqueue_full = block topic c/#\n");
  CHECK(report_of(loaded.findings).empty());
  CHECK(values_of(loaded.config, *find_option("listener")) ==
        Texts{"mqtt://[::1]:2", "mqtt://[::1]:3", "mqtt://[::1]:4"});
  CHECK(values_of(loaded.config, *find_option("queue_full")) ==
        Texts{"block topic a/#", "reject topic b/#", "drop_oldest"});
}

TEST_CASE("an empty variable is unset, and two quotes are an empty value") {
  const LoadedConfig loaded =
      load({"TANDEMQ_NODE_ID=", "TANDEMQ_MQTT_MAX_QOS= ", "TANDEMQ_ADMIN_HTTP=\"\"",
            "TANDEMQ_QUEUE_FULL=\"\"", "TANDEMQ_UNKNOWN="},
           "node.id = file\nqueue_full = block topic c/#\n");
  CHECK(report_of(loaded.findings).empty());
  CHECK(loaded.config.node_id == "file");
  CHECK(loaded.config.admin_http.empty());
  CHECK(loaded.config.queue_full.rules.empty());
}

TEST_CASE("an error names the variable") {
  CHECK(report_of(load({"TANDEMQ_MQTT_MAX_QOS=3"}).findings) ==
        "error: TANDEMQ_MQTT_MAX_QOS: mqtt.max_qos = '3': expected a number from 0 to 2\n");
  CHECK(report_of(load({"TANDEMQ_NODE_ID=a b", "TANDEMQ_LOG_LEVEL=warn"}).findings) ==
        "error: node.id = 'a b': expected 1 to 32 letters, digits, '-' or '_' (set by "
        "TANDEMQ_NODE_ID)\n");
  CHECK(report_of(load({"TANDEMQ_MQTT_MAX_QOS=1"}, "mqtt.max_qos = 3").findings) ==
        "error: f:1: mqtt.max_qos = '3': expected a number from 0 to 2\n");
}

TEST_CASE("an unknown variable is one warning, without its value") {
  const auto advice = [](const std::string& name) {
    const std::string report = report_of(load({name + "=anna:secret"}).findings);
    const std::string start =
        "warning: the variable " + name + " is not a setting and is ignored; ";
    REQUIRE_MESSAGE(report.starts_with(start), report);
    return report.substr(start.size());
  };
  CHECK(advice("TANDEMQ_USER") == "did you mean TANDEMQ_USERS?\n");
  CHECK(advice("TANDEMQ_LISTENERS") == "did you mean TANDEMQ_LISTENER?\n");
  CHECK(advice("TANDEMQ_ACL_FILE") == "did you mean TANDEMQ_AUTH_ACL_FILE?\n");
  CHECK(advice("TANDEMQ_PERSISTENCE") == "'tandemqd --help' lists the settings\n");
  CHECK(advice("TANDEMQ_") == "'tandemqd --help' lists the settings\n");
}

TEST_CASE("the variables of Services, links and our own programs cause no warning") {
  const SettingList list = parse_environment(
      {"TANDEMQ_PORT=tcp://10.96.0.7:1883", "TANDEMQ_SERVICE_HOST=10.96.0.7",
       "TANDEMQ_SERVICE_PORT=1883", "TANDEMQ_1_SERVICE_PORT_MQTT=1883",
       "TANDEMQ_0_PORT=tcp://10.96.0.8:7400", "TANDEMQ_0_PORT_1883_TCP=tcp://10.96.0.8:1883",
       "TANDEMQ_HEADLESS_PORT_7400_TCP_PORT=7400", "TANDEMQ_NAME=/app/tandemq",
       "TANDEMQ_ENV_TANDEMQ_SOCKET=/s", "TANDEMQ_SOCKET=/s", "TANDEMQ_USERS=anna:secret",
       "TANDEMQ_LOGIN_CACHE_DIR=/run", "TANDEMQ_SIM_SEED=1"});
  CHECK(list.settings.empty());
  CHECK(report_of(list.findings).empty());
  CHECK(parse_environment({"TANDEMQ_PORT=1883"}).findings.size() == 1);
}

}  // namespace tandemq
