#include "config/nodes/pair_nodes.hpp"

#include "base/text.hpp"
#include "config/files.hpp"
#include "config/load.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

const std::string kPods = "mq-0.ns.svc:7400 mq-1.ns.svc:7401";

// Returns a machine with the address 192.0.2.1, to which only the name "here" resolves.
NodeNames machine(const std::string& host_name) {
  const auto resolve = [](const std::string& host) {
    return std::vector<IpAddress>{*parse_ip_address(host == "here" ? "192.0.2.1" : "192.0.2.99")};
  };
  return {{}, host_name, {}, {*parse_ip_address("192.0.2.1")}, resolve};
}

// Returns "LISTEN -> PEER", or the error.
std::string found(const std::string& nodes, const NodeNames& names, const std::string& listen = {},
                  const std::string& peer = {}) {
  ReplicationConfig config;
  config.nodes = split_words(nodes);
  config.listen = listen;
  config.peer = peer;
  auto done = check_pair_nodes(config);
  if (done) done = apply_pair_nodes(config, names);
  if (!done) return done.error().text;
  CHECK(check_pair_nodes(config));  // tandemqctl validates the settings of a running node.
  return config.listen + " -> " + config.peer;
}

LoadedConfig loaded_from(const std::string& text) {
  return make_config(parse_config_text("replication.secret_file = /s\n" + text, "f"), {});
}

}  // namespace

TEST_CASE("a node finds itself in replication.nodes by its host name, without DNS") {
  NodeNames names = machine("mq-1");
  names.resolve = nullptr;
  CHECK(found(kPods, names) == "0.0.0.0:7401 -> mq-0.ns.svc:7400");
  names.host_name = "MQ-0.ns.svc";
  CHECK(found(kPods, names) == "0.0.0.0:7400 -> mq-1.ns.svc:7401");
  CHECK(found("a:1 b:2", machine("b.example.org")) == "0.0.0.0:2 -> a:1");
  CHECK(found("mq.one:1 mq.two:2", machine("mq.two")) == "0.0.0.0:2 -> mq.one:1");
}

TEST_CASE("node.id outranks the host name, and the host name outranks the stored node.id") {
  NodeNames names = machine("0ceb11f4ffdf");
  names.stored_node_id = "mq-0";
  CHECK(found(kPods, names) == "0.0.0.0:7400 -> mq-1.ns.svc:7401");
  names.host_name = "mq-1";
  CHECK(found(kPods, names) == "0.0.0.0:7401 -> mq-0.ns.svc:7400");
  names.node_id = "mq-0";
  CHECK(found(kPods, names) == "0.0.0.0:7400 -> mq-1.ns.svc:7401");
}

TEST_CASE("a node finds itself by an own address, or by a name that resolves to one") {
  CHECK(found("192.0.2.2:1 192.0.2.1:1", machine("192")) == "192.0.2.1:1 -> 192.0.2.2:1");
  CHECK(found("there:1 here:1", machine("0ceb11f4ffdf")) == "0.0.0.0:1 -> there:1");
}

TEST_CASE("two nodes on one machine are told apart by replication.listen") {
  const std::string nodes = "192.0.2.1:1 192.0.2.1:2";
  CHECK(found(nodes, machine("x")).find("both entries match") != std::string::npos);
  CHECK(found(nodes, machine("x"), "192.0.2.1:2") == "192.0.2.1:2 -> 192.0.2.1:1");
}

TEST_CASE("each mistake in replication.nodes gives one error that names the key") {
  const auto says = [](const std::string& error, const std::string& words) {
    return error.starts_with("replication.nodes = '") && error.find(words) != std::string::npos;
  };
  CHECK(says(found(kPods, machine("other")), "neither entry matches the host name 'other'"));
  CHECK(says(found("a:1", machine("a")), "two different addresses"));
  CHECK(says(found("a:1 A:1", machine("a")), "two different addresses"));
  CHECK(says(found("a:1 b", machine("a")), "expected HOST:PORT"));
  CHECK(says(found("a:1 b:0", machine("a")), "PORT from 1"));
  CHECK(says(found("a:1 b:1", machine("a"), "c:1"), "contradicts"));
  CHECK(says(found("a:1 b:1", machine("a"), "a:1", "a:1"), "contradicts"));
  CHECK(loaded_from("replication.nodes = a:1 b:1\nreplication.peer = c:1\n").findings.size() == 1);
}

TEST_CASE("replication.nodes takes one line or two, and counts as a pair in the other checks") {
  for (const std::string lines :
       {"replication.nodes = a:1  b:1\n", "replication.nodes = a:1\nreplication.nodes = b:1\n"}) {
    LoadedConfig loaded =
        loaded_from(lines + "node.id = b\nvip.address = 192.0.2.10/24\nfailover.relay = true\n");
    apply_own_node(loaded);
    CHECK(report_of(loaded.findings) == "");
    const ReplicationConfig& replication = loaded.config.replication;
    CHECK(replication.peer == "a:1");
    CHECK_FALSE(is_first_node(replication));
    CHECK(ipv6_listen_address(replication) == "[::]:1");
  }
}

TEST_CASE("a node of a pair that follows another site ignores replication.nodes") {
  const LoadedConfig loaded = loaded_from("replication.nodes = a:1 b:1\nfollower.of = far:7402\n");
  CHECK_FALSE(any_error(loaded.findings));
  CHECK(loaded.config.replication.nodes.empty());
}
