#include "cli/doctor/checks.hpp"

#include "config/listeners/listener_url.hpp"

#include "tests/unit/cli/doctor/sound_facts.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::doctor;
using tests::found;
using tests::sound_facts;

namespace {

bool all_ok(const Facts& facts) {
  const auto diagnoses = run_checks(facts);
  return std::all_of(diagnoses.begin(), diagnoses.end(), [](const Diagnosis& diagnosis) {
    return diagnosis.level == Diagnosis::Level::ok && !diagnosis.text.empty();
  });
}

}  // namespace

TEST_CASE("of a pair in order every check says so, in one line, and none is left out") {
  const auto diagnoses = run_checks(sound_facts());
  CHECK(all_ok(sound_facts()));
  for (const char* check : {"daemon", "configuration", "data", "files", "secrets", "peer", "pair",
                            "versions", "clocks", "vip", "keepalived", "policy", "tickle"})
    CHECK_MESSAGE(std::any_of(diagnoses.begin(), diagnoses.end(),
                              [&](const Diagnosis& diagnosis) { return diagnosis.check == check; }),
                  check);
  for (const Diagnosis& diagnosis : diagnoses)
    CHECK(diagnosis.text.find('\n') == std::string::npos);
}

TEST_CASE("a broker that does not answer is an error that says how to start it") {
  Facts facts = sound_facts();
  facts.status_error = "Nobody answers.";
  CHECK(found(facts, "daemon", Diagnosis::Level::error, "systemctl start tandemq"));
  CHECK_FALSE(found(facts, "pair", Diagnosis::Level::ok, ""));
}

TEST_CASE("a bridge that would fail is named before it is needed") {
  Facts facts = sound_facts();
  facts.bridges = {{"west", "mqtts://w", "", Days(14), Days(365)}, {"east", "mqtt://e", "", 0s}};
  CHECK(found(facts, "bridges", Diagnosis::Level::ok, "'west' to mqtts://w: our certificate is"));
  CHECK(found(facts, "bridges", Diagnosis::Level::ok, "'east' to mqtt://e has the files"));
  facts.bridges[0].expires_in = Days(13);
  CHECK(found(facts, "bridges", Diagnosis::Level::warning, "expires in 13 days"));
  facts.bridges[0].expires_in = -1s;
  CHECK(found(facts, "bridges", Diagnosis::Level::error, "has expired"));
  facts.bridges[1].problem = "ca = 'x' cannot be read";
  CHECK(found(facts, "bridges", Diagnosis::Level::error, "could not connect from this node: ca"));
}

TEST_CASE("doctor submits only the faults that the broker cannot find itself") {
  Facts facts = sound_facts();
  facts.kernel.accept_queue = 128;
  facts.certificates = {{"mqtts://h:1", "", -1s, "/etc/key", true}};
  facts.disk_free_bytes = 1;
  facts.clock_offset = 5s;
  facts.vip_assigned = facts.keepalived_runs = facts.peer_connected = false;
  facts.problems.emplace(1, "pump: Cannot log in.");
  CHECK(found(facts, "problems", Diagnosis::Level::warning, "pump"));
  std::string submitted;
  for (const Diagnosis& diagnosis : run_checks(facts))
    if (diagnosis.is_submitted && diagnosis.level != Diagnosis::Level::ok)
      submitted.append(diagnosis.check).append(" ");
  CHECK(submitted == "kernel certificates ");
}

TEST_CASE("a proxy before a listener that asks local clients for no password is a warning") {
  Facts facts = sound_facts();
  facts.proxy = "haproxy";
  facts.config->listeners = {*parse_listener_url("mqtt://0.0.0.0:1883"),
                             *parse_listener_url("mqtt://127.0.0.1:1884?proxy=127.0.0.1")};
  CHECK_FALSE(found(facts, "anonymous", Diagnosis::Level::warning, ""));
  facts.config->listeners.push_back(*parse_listener_url("mqtt://127.0.0.1:1885"));
  CHECK(found(facts, "anonymous", Diagnosis::Level::warning, "haproxy runs on this machine"));
  facts.config->auth.anonymous = "false";
  CHECK_FALSE(found(facts, "anonymous", Diagnosis::Level::warning, ""));
}

TEST_CASE("a node that could not take over is an error on both, settings that differ are named") {
  Facts facts = sound_facts();
  facts.takeover = {"blocked", "port 1883 is in use", "Free it"};
  CHECK(found(facts, "pair", Diagnosis::Level::error,
              "the standby could not take over: port 1883 is in use. Free it"));
  CHECK(found(facts, "settings", Diagnosis::Level::ok, "the same users"));
  facts.different_settings = {"auth.acl_file", "limits.max_sessions"};
  CHECK(found(facts, "settings", Diagnosis::Level::warning, "auth.acl_file, limits.max_sessions:"));
}

TEST_CASE("a broker of another version than tandemqctl has not been restarted") {
  Facts facts = sound_facts();
  facts.own_version = "2";
  CHECK(found(facts, "daemon", Diagnosis::Level::warning, "restart tandemqd"));
}

TEST_CASE("what is wrong with the settings is passed on, and without settings little is known") {
  Facts facts = sound_facts();
  facts.config_findings = {{Finding::Severity::warning, "one"},
                           {Finding::Severity::error, "two\nx"}};
  CHECK(found(facts, "configuration", Diagnosis::Level::warning, "one"));
  CHECK(found(facts, "configuration", Diagnosis::Level::error, "two x"));
  Facts none = sound_facts();
  none.config.reset();
  CHECK(found(none, "configuration", Diagnosis::Level::error, "--config"));
  CHECK(run_checks(none).size() <= 10);
}

TEST_CASE("a data.dir that is not there, and a disk that is nearly full, are told") {
  Facts facts = sound_facts();
  facts.data_dir_exists = false;
  CHECK(found(facts, "data", Diagnosis::Level::error, "does not exist"));
  facts.data_dir_exists = true;
  facts.disk_free_bytes = facts.config->store.low_bytes + 1;
  CHECK(found(facts, "data", Diagnosis::Level::warning, "free some space"));
  facts.disk_free_bytes = facts.config->store.low_bytes - 1;
  CHECK(found(facts, "data", Diagnosis::Level::error, "new messages are refused"));
  facts.disk_free_bytes = facts.config->store.min_free_bytes - 1;
  CHECK(found(facts, "data", Diagnosis::Level::error, "does not start"));
}

TEST_CASE("too few files for the connections are a warning, and if unknown nothing is said") {
  Facts facts = sound_facts();
  facts.config->limits.max_connections = 1'000;
  facts.max_open_files = 1'000;
  CHECK(found(facts, "files", Diagnosis::Level::warning, "LimitNOFILE"));
  facts.max_open_files = 0;
  CHECK_FALSE(found(facts, "files", Diagnosis::Level::ok, ""));
}

TEST_CASE("settings of the kernel that delay clients after a failover are a warning") {
  Facts facts = sound_facts();
  facts.kernel.accept_queue = 128;
  CHECK(found(facts, "kernel", Diagnosis::Level::warning, "only 128 clients can wait"));
  facts.kernel = {4'096, 60'000, 65'536, 0};
  CHECK(found(facts, "kernel", Diagnosis::Level::warning, "60000 of at most 65536 connections"));
  CHECK(found(facts, "kernel", Diagnosis::Level::warning, "nf_conntrack_tcp_loose is 0"));
  facts.config->replication.peer = "";
  CHECK_FALSE(found(facts, "kernel", Diagnosis::Level::warning, "nf_conntrack_tcp_loose"));
  facts.kernel = {};
  CHECK_FALSE(found(facts, "kernel", Diagnosis::Level::ok, ""));
}

TEST_CASE("a secret that others may read, that is missing or that cannot be seen is told") {
  Facts facts = sound_facts();
  facts.secret.readable_by_others = true;
  CHECK(found(facts, "secrets", Diagnosis::Level::warning, "chmod 600"));
  facts.secret = {};
  CHECK(found(facts, "secrets", Diagnosis::Level::error, "copy it from the other node"));
  facts.secret.unreadable = "Permission denied";
  CHECK(found(facts, "secrets", Diagnosis::Level::warning, "as root"));
  facts = sound_facts();
  facts.config->replication.tls_key = "/etc/key";
  facts.key = {true, true, ""};
  CHECK(found(facts, "secrets", Diagnosis::Level::warning, "replication.tls.key"));
}

TEST_CASE("a certificate of a listener that is bad, or will soon be, is told with the remedy") {
  Facts facts = sound_facts();
  facts.certificates = {{"mqtts://h:1", "", Days(100), "/etc/key", false}};
  CertificateFacts& certificate = facts.certificates.front();
  CHECK(found(facts, "certificates", Diagnosis::Level::ok, "mqtts://h:1 is valid for 100 days"));
  certificate.notes = {"the certificate lacks its chain"};
  CHECK(found(facts, "certificates", Diagnosis::Level::warning, "lacks its chain"));
  certificate.key_world_readable = true;
  CHECK(found(facts, "certificates", Diagnosis::Level::warning,
              "/etc/key can be read by every user"));
  certificate.expires_in = Days(14) - 1s;
  CHECK(found(facts, "certificates", Diagnosis::Level::warning, "expires in 13 days"));
  certificate.expires_in = -1s;
  CHECK(found(facts, "certificates", Diagnosis::Level::error, "tandemqctl config reload"));
  certificate.problem = "cert = '/a': cannot be read";
  CHECK(found(facts, "certificates", Diagnosis::Level::error, "cannot be read; tandemqd does not"));
}

TEST_CASE("a peer that is this node itself is told before all else of it") {
  Facts facts = sound_facts();
  facts.peer_is_self = true;
  facts.status_error = "Nobody answers.";
  CHECK(found(facts, "peer", Diagnosis::Level::error, "is the address of this node"));
}

TEST_CASE("a peer that is not connected is told with the reason, or with where to look") {
  Facts facts = sound_facts();
  facts.peer_connected = false;
  facts.peer_problem = "the peer 'a' has our own node.id";
  CHECK(found(facts, "peer", Diagnosis::Level::error, "has our own node.id"));
  facts.peer_problem.clear();
  CHECK(found(facts, "peer", Diagnosis::Level::error, "firewall"));
  facts.phase = "no primary";
  CHECK(found(facts, "peer", Diagnosis::Level::ok, "is reachable"));
}

TEST_CASE("a node alone has nothing that is about a pair") {
  Facts facts = sound_facts();
  facts.config->replication = {};
  facts.config->failover = {};
  CHECK(found(facts, "peer", Diagnosis::Level::ok, "single node"));
  for (const char* check : {"pair", "policy", "vip", "keepalived", "tickle", "secrets"})
    CHECK_FALSE(found(facts, check, Diagnosis::Level::ok, ""));
}

TEST_CASE("a pair without a leader, without a standby in sync or with held acknowledgements") {
  Facts facts = sound_facts();
  facts.takeover = {"behind", "it is not in sync yet", "Wait"};
  CHECK(found(facts, "pair", Diagnosis::Level::warning, "not in sync"));
  facts.failover_role = "stalled";
  CHECK(found(facts, "pair", Diagnosis::Level::error, "clients wait for their acknowledgements"));
  facts.phase = "no primary";
  CHECK(found(facts, "pair", Diagnosis::Level::error, "neither node is the primary"));
  facts.waiting_for = "This node has no data";
  CHECK(found(facts, "pair", Diagnosis::Level::error, "has no data"));
}

TEST_CASE("two versions are a warning, and one that is not known is nothing") {
  Facts facts = sound_facts();
  facts.peer_version = "0.9";
  CHECK(found(facts, "versions", Diagnosis::Level::warning, "upgrade the older one"));
  facts.peer_version.clear();
  CHECK_FALSE(found(facts, "versions", Diagnosis::Level::ok, ""));
}

TEST_CASE("clocks a second apart are a warning, a minute apart an error") {
  Facts facts = sound_facts();
  facts.clock_offset = -1'000ms;
  CHECK(found(facts, "clocks", Diagnosis::Level::warning, "1000 ms behind"));
  facts.clock_offset = 60'000ms;
  CHECK(found(facts, "clocks", Diagnosis::Level::error, "60000 ms ahead of"));
  facts.clock_offset.reset();
  CHECK_FALSE(found(facts, "clocks", Diagnosis::Level::ok, ""));
}

TEST_CASE("a pair without UDP heartbeats is told how to add them") {
  Facts facts = sound_facts();
  facts.config->failover.heartbeat_listen.clear();
  CHECK(found(facts, "policy", Diagnosis::Level::warning, "heartbeat.listen and heartbeat.peer"));
}

TEST_CASE("of each policy it is said what it cannot promise") {
  Facts facts = sound_facts();
  FailoverConfig& failover = facts.config->failover;
  CHECK(found(facts, "policy", Diagnosis::Level::ok, "both are primary until it is back"));
  failover.gateways = {"192.0.2.1"};
  CHECK(found(facts, "policy", Diagnosis::Level::ok, "both still reach a gateway"));
  failover.policy = FailoverPolicy::heartbeat;
  CHECK(found(facts, "policy", Diagnosis::Level::ok, "policy heartbeat"));
  failover.policy = FailoverPolicy::fence;
  CHECK(found(facts, "policy", Diagnosis::Level::ok, "only if failover.fence_command succeeds"));
  failover.policy = FailoverPolicy::gateway;
  CHECK(found(facts, "policy", Diagnosis::Level::ok, "both still reach a gateway"));
  failover.policy = FailoverPolicy::manual;
  CHECK(found(facts, "policy", Diagnosis::Level::ok, "only after 'tandemqctl promote'"));
  facts.config->witness.etcd = {"http://192.0.2.3:2379"};
  CHECK_FALSE(found(facts, "policy", Diagnosis::Level::ok, ""));
}

TEST_CASE("a broker that may not send what wakes idle clients is told") {
  Facts facts = sound_facts();
  facts.net_raw = false;
  CHECK(found(facts, "tickle", Diagnosis::Level::warning, "CAP_NET_RAW"));
}

TEST_CASE("a witness that does not answer, or has no record, is an error") {
  Facts facts = sound_facts();
  CHECK_FALSE(found(facts, "witness", Diagnosis::Level::ok, ""));
  facts.witness_available = true;
  CHECK(found(facts, "witness", Diagnosis::Level::ok, "responds"));
  facts.witness_problem = "it takes no writes";
  CHECK(found(facts, "witness", Diagnosis::Level::error, "takes no writes"));
  facts.witness_problem.clear();
  facts.witness_available = false;
  CHECK(found(facts, "witness", Diagnosis::Level::error, "has not responded yet"));
  facts.witness_problem = "connection refused";
  CHECK(found(facts, "witness", Diagnosis::Level::error, "connection refused"));
}

TEST_CASE("a cold start that outlasts the wait of a login is a warning") {
  Facts facts = sound_facts();
  facts.cold_start = {5'000, 900ms, 2};
  CHECK(found(facts, "passwords", Diagnosis::Level::ok, "(5000) takes less than a second"));
  facts.cold_start = {5'000, 170s, 8};
  CHECK(found(facts, "passwords", Diagnosis::Level::ok, "about 21 s"));
  facts.cold_start.threads = 2;
  CHECK(found(facts, "passwords", Diagnosis::Level::warning, "about 85 s"));
}
