#include "server/pair/node_settings.hpp"

#include "config/listeners/listener_url.hpp"
#include "replication/follower_key.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <fstream>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using tests::TempDirectory;
using Keys = std::vector<std::string>;

void write(const std::string& path, const std::string& text) {
  std::ofstream(path) << text;
}

Readiness::Digests digests_of(const Config& config) {
  const auto settings = load_settings(config);
  REQUIRE_MESSAGE(settings.has_value(), settings.error().text);
  return settings->digests;
}

}  // namespace

TEST_CASE("a follower has the keys and digests that its pair expects, without the secret") {
  const TempDirectory directory;
  Config pair;
  pair.replication.peer = "192.0.2.2:7400";
  pair.replication.secret_file = directory.path() + "/secret";
  write(pair.replication.secret_file, std::string(64, 'n') + "\n" + std::string(64, 'o') + "\n");
  Config far;
  far.follower.of = {"192.0.2.1:7402"};
  far.follower.key_file = directory.path() + "/key";
  write(far.follower.key_file, follower_key_text(pair).value());
  const NodeSettings leading = load_settings(pair).value();
  const NodeSettings following = load_settings(far).value();
  CHECK(following.secrets.size() == 2);
  CHECK(following.secrets == leading.follower_keys);
  CHECK(following.secrets != leading.secrets);
  CHECK(following.follower_keys == leading.follower_keys);  // The old site can follow it.

  far.follower.key_file = pair.replication.secret_file;
  CHECK(load_settings(far).error().text.find("does not hold a follower key") != std::string::npos);
}

TEST_CASE("what differs between the nodes of a pair is named, unless the log has it") {
  const TempDirectory directory;
  Config a;
  a.data_dir = directory.path();
  a.replication.peer = "192.0.2.2:7400";
  a.replication.secret_file = directory.path() + "/secret";
  a.auth.acl_file = directory.path() + "/a";
  a.listeners = {*parse_listener_url("mqtt://192.0.2.1:1883")};
  Config b = a;
  b.node_id = "b";
  b.replication.peer = "192.0.2.1:7400";
  b.auth.acl_file = directory.path() + "/b";
  b.listeners = {*parse_listener_url("mqtt://192.0.2.2:1883"),
                 *parse_listener_url("mqtt://127.0.0.1:1884")};
  write(a.replication.secret_file, std::string(64, 's'));
  write(a.auth.acl_file, "topic a\n");
  write(b.auth.acl_file, "topic a\n");
  Keys keys;
  SUBCASE("names, addresses and paths are each node's own") {}
  SUBCASE("rules and limits travel in the log") {
    write(b.auth.acl_file, "topic b\n");
    b.limits.max_sessions = 7;
  }
  SUBCASE("a timeout, and a port for clients") {
    b.replication.timeout = 7'000ms;
    b.listeners[0].port = 1885;
    keys = {"replication.timeout_ms", "listener"};
  }
  SUBCASE("rules of a listener") {
    a.listeners[0] = *parse_listener_url("mqtt://192.0.2.1:1883?auth.acl_file=" + a.auth.acl_file);
    b.listeners[0] = *parse_listener_url("mqtt://192.0.2.2:1883?auth.acl_file=");
    keys = {"listener"};
  }
  SUBCASE("another secret") {
    b.replication.secret_file = directory.path() + "/other";
    write(b.replication.secret_file, std::string(64, 'x'));
    write(b.auth.acl_file, "topic b\n");
    keys = {"replication.secret_file"};
  }
  SUBCASE("a new secret that only one of them has yet") {
    b.replication.secret_file = directory.path() + "/other";
    write(b.replication.secret_file, std::string(64, 'x') + "\n" + std::string(64, 's') + "\n");
  }
  CHECK(differing_settings(digests_of(a), digests_of(b)) == keys);
  a.replication.peer.clear();
  CHECK(digests_of(a).empty());
}

}  // namespace tandemq
