#include "cli/doctor/checks.hpp"

#include "tests/unit/base/platform_scope.hpp"
#include "tests/unit/cli/doctor/sound_facts.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::doctor;
using tests::found;
using tests::PlatformScope;
using tests::sound_facts;

namespace {

// Returns the facts of a healthy container with a mounted secret, beside keepalived's container.
Facts container_facts() {
  Facts facts = sound_facts();
  facts.secret.readable_by_others = true;
  facts.keepalived.reset();
  facts.certificates = {{"mqtts://0.0.0.0:8883", "", Days(90), "/tls/tls.key", true}};
  return facts;
}

}  // namespace

TEST_CASE("a healthy container has no warning, and doctor says what it cannot check there") {
  const PlatformScope scope(Platform::container);
  const Facts facts = container_facts();
  for (const Diagnosis& diagnosis : run_checks(facts))
    CHECK_MESSAGE(diagnosis.level == Diagnosis::Level::ok, diagnosis.text);
  CHECK(found(facts, "secrets", Diagnosis::Level::ok, "not checked"));
  CHECK(found(facts, "keepalived", Diagnosis::Level::ok, "not checked"));
  CHECK_FALSE(found(facts, "kubernetes", Diagnosis::Level::ok, ""));
}

TEST_CASE("a container with many faults gets no advice for a host") {
  Facts facts = container_facts();
  facts.keepalived_runs = false;
  facts.net_raw = false;
  facts.vip_assigned = false;
  facts.peer_vip_assigned = true;
  facts.role_directory.exists = false;
  facts.kernel.accept_queue = 128;
  facts.max_open_files = 1'024;
  facts.config->limits.max_connections = 5'000;
  const PlatformScope scope(Platform::container);
  CHECK(found(facts, "keepalived", Diagnosis::Level::error, "start its container"));
  CHECK(found(facts, "tickle", Diagnosis::Level::warning, "NET_RAW to the container"));
  for (const char* status_error : {"", "No broker responds."}) {
    facts.status_error = status_error;
    for (const Diagnosis& diagnosis : run_checks(facts))
      for (const char* word :
           {"systemctl", "journalctl", "chmod", "LimitNOFILE", "Ambient", "as root", "sysctl.d"})
        CHECK_MESSAGE(diagnosis.text.find(word) == std::string::npos, diagnosis.text);
  }
}

TEST_CASE("in Kubernetes doctor names the API server, and counts the long Keep Alives") {
  const PlatformScope scope(Platform::kubernetes);
  Facts facts = container_facts();
  facts.config->failover = {};
  facts.config->failover.vip_kubernetes_service = "mq";
  facts.net_raw = false;
  CHECK(found(facts, "vip", Diagnosis::Level::ok, "clients use the Service mq"));
  CHECK(found(facts, "kubernetes", Diagnosis::Level::ok, "k3s with a single server"));
  CHECK_FALSE(found(facts, "kubernetes", Diagnosis::Level::ok, "Keep Alive"));
  CHECK_FALSE(found(facts, "tickle", Diagnosis::Level::warning, ""));
  facts.long_keep_alives = 0;
  CHECK(found(facts, "kubernetes", Diagnosis::Level::ok, "Keep Alive of 1 to 30 s"));
  facts.long_keep_alives = 2;
  facts.long_keep_alive_client = "pump";
  CHECK(found(facts, "kubernetes", Diagnosis::Level::warning,
              "2 connected clients have a Keep Alive of 0 or above 30 s, such as 'pump'"));
}

TEST_CASE("a memory.max_bytes above the limit of the cgroup is a warning") {
  Facts facts = sound_facts();
  facts.processors = 2;
  facts.memory_available_bytes = 128U << 20U;
  CHECK(found(facts, "resources", Diagnosis::Level::ok, "2 processors"));
  facts.config->memory.max_bytes = 256U << 20U;
  CHECK(found(facts, "resources", Diagnosis::Level::warning, "may kill the process"));
}

TEST_CASE("the neighbour table must have room for the clients of each family that is served") {
  Facts facts = sound_facts();
  facts.kernel.accept_queue = 4'096;
  facts.kernel.neighbours_v4 = facts.kernel.neighbours_v6 = 1'024;
  facts.clients = 800;
  CHECK(found(facts, "kernel", Diagnosis::Level::ok, "all clients reconnect"));
  facts.clients = 2'000;
  CHECK_FALSE(found(facts, "kernel", Diagnosis::Level::ok, ""));
  CHECK(found(facts, "kernel", Diagnosis::Level::warning, "ipv4.neigh.default.gc_thresh3 = 8192"));
  facts.kernel.neighbours_v4 = 8'192;
  CHECK(found(facts, "kernel", Diagnosis::Level::ok, ""));
  facts.config->listeners.emplace_back().host = "::";
  CHECK(found(facts, "kernel", Diagnosis::Level::warning, "ipv6.neigh.default.gc_thresh3"));
}
