#include "cli/setup/pair_files.hpp"

#include "cli/setup/pair_plan.hpp"
#include "config/load.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <fstream>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

MachineFacts machine_at(const std::string& node, const std::string& address) {
  MachineFacts facts;
  facts.node = node;
  facts.addresses = {{"eth0", address, 24}};
  return facts;
}

// Machine a, which has the settings `text`, invites machine b.
struct Joining {
  explicit Joining(const std::string& text = "")
      : config(make_config(parse_config_text(text, "conf"), {}).config) {}

  // Returns the error of b for an offer with one more line of settings, and a file at `path`.
  [[nodiscard]] std::string error(const std::string& line, const std::string& path = "") const {
    Json offer = {{"settings", plan.second.settings + line + "\n"}, {"files", Json::array()}};
    if (!path.empty()) offer["files"].push_back({{"path", path}, {"content", "text"}});
    const auto files = parse_offer(offer, b);
    return files ? "" : files.error().text;
  }

  Config config;
  MachineFacts a = machine_at("a", "192.0.2.1");
  MachineFacts b = machine_at("b", "192.0.2.2");
  PairPlan plan = pair_plan("192.0.2.10/24", a, b, config).value();
};

std::map<std::string, std::string> by_path(const std::vector<ConfigFile>& files) {
  std::map<std::string, std::string> all;
  for (const ConfigFile& file : files) all[file.path] = file.content;
  return all;
}

}  // namespace

TEST_CASE("the joining machine writes the planned files, and makes keepalived.conf itself") {
  const Joining joining(
      "auth.acl_file = /etc/tandemq/conf.d/60-mosquitto.acl\nack = local topic a/#\n"
      "listener = unix:///run/mqtt.sock?auth.acl_file=/etc/tandemq/local.acl\n");
  const Json offer = make_offer(joining.plan.second.settings,
                                {{kPairSecret, "secret"},
                                 {"/etc/tandemq/conf.d/60-mosquitto.acl", "not UTF-8: \xff"},
                                 {"/etc/tandemq/local.acl", "of machine a only"}})
                         .value();
  const auto sent = parse_json(json_text(offer));
  const std::map<std::string, std::string> expected = {
      {kPairSecret, "secret"},
      {"/etc/tandemq/conf.d/60-mosquitto.acl", "not UTF-8: \xff"},
      {kPairConf, joining.plan.second.settings},
      {kKeepalivedConf, joining.plan.second.keepalived}};
  CHECK(by_path(parse_offer(sent.value(), joining.b).value()) == expected);
}

TEST_CASE("the joining machine refuses settings that run a program or name a path of its own") {
  const Joining joining;
  CHECK(joining.error("limits.max_inflight = 5").empty());
  for (const std::string line :
       {"vip.command = /bin/true", "[failover]\nfence_command = /bin/true", "data.dir = /srv",
        "audit.destination = /srv/audit", "admin.socket = /srv/socket", "admin.group = users",
        "vip.role_file = /srv/role", "replication.secret_file = /srv/secret",
        "listener = unix:///srv/socket", "include /srv/*.conf", "auth.jwt_keys = /srv/keys",
        "node.id = c", "vip.address = 192.0.2.10/24 dev eth1", "vip.address = 192.0.2.10/24x",
        "vip.address = 198.51.100.1/24", "replication.peer = example.com:7400"}) {
    CAPTURE(line);
    CHECK_FALSE(joining.error(line).empty());
  }
}

TEST_CASE("the joining machine writes only files that the settings name, and no configuration") {
  const Joining joining;
  CHECK(joining.error("auth.jwt_keys = /etc/tandemq/keys", "/etc/tandemq/keys").empty());
  CHECK(joining.error("", "/etc/tandemq/keys").starts_with("The other machine may not write"));
  for (const std::string name :
       {"keepalived.conf", "./keepalived.conf", "/keepalived.conf", "pair/../keepalived.conf",
        "keepalived.conf.new", "keepalived.conf.before-pair", "tandemq.conf", "conf.d/99.conf",
        "sink-postgresql.conf", "kafka.conf", "kafka.properties", "../other"}) {
    CAPTURE(name);
    const std::string path = "/etc/tandemq/" + name;
    CHECK_FALSE(joining.error("", path).empty());
    CHECK_FALSE(joining.error("auth.jwt_keys = " + path, path).empty());
  }
}

TEST_CASE("only root may read the key of the CA on the joining machine") {
  const Joining joining;
  const Json offer = make_offer(joining.plan.second.settings, {{kPairCaKey, "key"}}).value();
  const ConfigFile key = parse_offer(offer, joining.b).value().front();
  CHECK(key.path == kPairCaKey);
  CHECK(key.readers == ConfigFile::Readers::owner);
  CHECK_FALSE(joining.error(std::string("auth.jwt_keys = ") + kPairCaKey).empty());
}

TEST_CASE("the joining machine does not replace a file that it uses for something else") {
  const tests::TempDirectory directory;
  const std::string path = directory.path() + "/file";
  Config own;
  CHECK(check_replaceable({{path, "theirs"}}, own));
  std::ofstream(path) << "ours";
  CHECK(check_replaceable({{path, "ours"}}, own));
  CHECK_FALSE(check_replaceable({{path, "theirs"}}, own));
  CHECK_FALSE(check_replaceable({{directory.path(), ""}}, own));
  own.auth.acl_file = path;
  CHECK(check_replaceable({{path, "theirs"}}, own));
}

TEST_CASE("a machine that joins a running pair gets its router id") {
  const Joining joining;
  const PairPlan plan = pair_plan("192.0.2.10/24", joining.a, joining.b, {}, 83).value();
  CHECK(plan.first.keepalived.find("virtual_router_id 83\n") != std::string::npos);
  Json offer = make_offer(plan.second.settings, {}, 83).value();
  CHECK(by_path(parse_offer(offer, joining.b).value())[kKeepalivedConf] == plan.second.keepalived);
  for (const Json& wrong : {Json(256U), Json(-1), Json("83")}) {
    offer["router_id"] = wrong;
    CHECK_FALSE(parse_offer(offer, joining.b));
  }
}

TEST_CASE("the inviting machine takes only a plain name and plain addresses from the joining one") {
  Joining joining;
  joining.a.addresses.push_back({"eth1", "10.0.0.1", 30});
  joining.b.addresses.push_back({"eth1", std::string("10.0.0.2") + '\0' + "\nmore", 30});
  const PairPlan plan = pair_plan("192.0.2.10/24", joining.a, joining.b, {}).value();
  CHECK(plan.first.settings.find("more") == std::string::npos);
  joining.b.node = "b,DNS:example.com";
  CHECK(pair_blockers("192.0.2.10/24", joining.a, joining.b, false).size() == 1);
}

TEST_CASE("a follower is sent the follower key and never the secret of the pair") {
  const tests::TempDirectory directory;
  const std::string secret(64, 's');
  Config config;
  config.replication.secret_file = directory.path() + "/secret";
  std::ofstream(config.replication.secret_file) << secret;
  const Json offer = make_offer(follower_settings("far", {"192.0.2.10:7402"}, config).value(),
                                follower_files(config, {"a", "far"}).value())
                         .value();
  CHECK(json_text(offer).find(secret) == std::string::npos);
  const auto files = by_path(parse_offer(offer, machine_at("far", "198.51.100.3")).value());
  CHECK(files.contains(kFollowerKey));
  CHECK(files.contains(kPairCaCert));
  CHECK_FALSE(files.contains(kPairCaKey));
  CHECK_FALSE(files.contains(kPairSecret));
  CHECK_FALSE(files.contains(kKeepalivedConf));
}

}  // namespace tandemq
