#include "server/shared_config/setting_edits.hpp"

#include "config/shared_settings.hpp"
#include "server/shared_config/config_items.hpp"
#include "server/shared_config/local_copies.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

std::string edited(const std::string& key, const std::vector<std::string>& values,
                   const Config& config = {}) {
  const auto outcome = edit_setting(config, config, key, values);
  return outcome ? *outcome->edits.front().content : "refused: " + outcome.error().text;
}

}  // namespace

TEST_CASE("a value is stored as a node's file would give it, and no value means the default") {
  CHECK(edited("limits.max_packet_size", {" 1024K "}) == "1M");
  CHECK(edited("limits.max_inflight", {}) == "100");
  Config config;
  REQUIRE(set_value(config, *find_option("queue_full"), "reject topic old").has_value());
  CHECK(edited("queue_full", {"block topic a/#", "reject topic b"}, config) ==
        "block topic a/#\nreject topic b");
  CHECK(edited("queue_full", {}, config).empty());
}

TEST_CASE("the log gets the old names, and a new list of rules keeps the usual policy") {
  Config config;
  config.queue_full.usual = QueueFull::reject;
  const auto logged = [&](const char* key, const std::vector<std::string>& values) {
    const SettingEdit change = edit_setting(config, config, key, values).value();
    std::string text;
    for (const ItemEdit& edit : change.edits) text += edit.name + "=" + *edit.content + ";";
    return text;
  };
  CHECK(logged("ack", {"flushed user written"}) == "ack=standby_flushed user written;");
  CHECK(logged("queue_full", {"block topic a"}) == "queue_full=block topic a;");
  CHECK(logged("queue_full", {"block"}) == "queue_full=;limits.queue_full=block;");
  CHECK(logged("queue_full", {}) == "queue_full=;limits.queue_full=drop_oldest;");
  CHECK(logged("limits.queue_full", {"block"}) == "limits.queue_full=block;");
  CHECK(edited("limits.queue_full", {"block topic a"}).starts_with("refused"));
  config.variable_keys.emplace_back("queue_full");  // The variable has only rules.
  CHECK(edited("limits.queue_full", {"block"}, config) == "block");
  CHECK(edited("queue_full", {"block topic a"}, config).starts_with("refused"));
}

TEST_CASE("a wrong key or value is refused with advice") {
  CHECK(edited("limits.max_inflite", {"1"}).ends_with("Did you mean 'limits.max_inflight'?"));
  CHECK(edited("limits.max_inflight", {"0"}).ends_with("expected a number from 1 to 65535"));
  CHECK(edited("auth.jwt_issuer", {"a", "b"}).find("takes one value") != std::string::npos);
  CHECK(edited("auth.jwt_issuer", {"a\nvip.command = /bin/sh"}).ends_with("a line break."));
}

TEST_CASE("no command changes a setting that names a file, runs a program or opens a port") {
  for (const ConfigOption& option : config_options()) {
    INFO(option.key);
    bool is_risky = names_file(option) || option.reload != ConfigOption::Reload::live;
    for (const char* const ending : {"file", "dir", "command", "listen", "listener", "socket"})
      is_risky = is_risky || option.key.ends_with(ending);
    if (is_risky)
      CHECK(edited(std::string(option.key), {"x"}).find("not a shared") != std::string::npos);
  }
  CHECK(scope_of(*find_option("ack")) == "shared");
  CHECK(scope_of(*find_option("replication.mode")) == "pair");
  CHECK(scope_of(*find_option("auth.acl_file")) == "node");
}

TEST_CASE("a setting that a variable owns is refused") {
  Config config;
  config.variable_keys = {"limits.max_inflight"};
  CHECK(edited("limits.max_inflight", {"7"}, config).find("TANDEMQ_LIMITS_MAX_INFLIGHT") !=
        std::string::npos);
}

TEST_CASE("a reload undoes no command, and a later edit of the file applies") {
  const std::string key = "limits.max_inflight";
  ConfigHistory history{ConfigSnapshot()};
  LocalCopies bases;
  const auto commit = [&](const ItemEdit& edit) {
    history = history.with(history.append({edit}, Instant{}, "anna, console", ""));
  };
  const auto edits_at_reload = [&](const char* value) {
    std::vector<LocalCopy> copies{{key, "", make_content(value), hash_of(make_content(value))}};
    bases.review(copies, history);
    return edits_of(copies, history, false).value().size();
  };
  commit({key, make_content("5")});
  CHECK(edits_at_reload("5") == 0);
  commit(edit_setting({}, {}, key, {"7"}).value().edits.front());
  CHECK(edits_at_reload("5") == 0);
  commit(edit_setting({}, {}, key, {}).value().edits.front());
  CHECK(edits_at_reload("5") == 0);
  CHECK(edits_at_reload("9") == 1);
}
