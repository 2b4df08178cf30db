// The Lease and the Service against an API server. `make check` uses the stand-in, and
// tests/e2e/long/test_kubernetes_witness.py runs the same cases against kube-apiserver.
#include "failover/vip/service_selector.hpp"
#include "failover/witness/kubernetes_witness.hpp"
#include "tests/failover/witness/witness_contract.hpp"
#include "tests/outbound/kubernetes_lab.hpp"

#include <cstdint>
#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using namespace tests::contract;
using failover::ServiceSelector;
using tests::KubernetesLab;

constexpr auto kLease = KubernetesRequest::Kind::lease;
constexpr auto kService = KubernetesRequest::Kind::service;

struct Cluster : WitnessDriver {
  std::unique_ptr<Witness> connect(const std::string& account = "node") {
    return make_kubernetes_witness(io, api.access(account), "mq", KubernetesLab::kTimeout);
  }
  std::string selected() {
    return api.text(kService, "/spec/selector/statefulset.kubernetes.io~1pod-name");
  }

  KubernetesLab api{io, KubernetesLab::Api::any};
};

// The ServiceSelector of a pod, and its connection to the API.
struct Pod {
  Pod(Cluster& in, const std::string& name, const std::string& account = "node")
      : cluster(in), client(in.io, in.api.access(account)), selector("mq", name) {}

  // Sends the request that is due. Returns false if there is none.
  bool step() {
    const auto request = selector.due(confirmed_at, now);
    if (request) selector.on_response(cluster.api.call(client, *request), now);
    return request.has_value();
  }
  // Lets a minute pass, and runs until no request is due.
  void check() {
    now += 1min;
    for (int i = 0; step(); ++i) REQUIRE(i < 5);
  }

  Cluster& cluster;
  KubernetesApi client;
  ServiceSelector selector;
  Instant now{1'000'000};
  Instant confirmed_at;
};

}  // namespace

TEST_CASE("the record in a Lease is created once, and swapped at its revision only") {
  Cluster lab;
  lab.api.helm_apply(kLease, "1");
  check_swaps(lab, *lab.connect(), *lab.connect());
  CHECK(lab.api.text(kLease, "/spec/holderIdentity") == "b");
}

TEST_CASE("two nodes that swap a Lease at the same time have one winner, even if it is missing") {
  Cluster lab;
  check_races(lab, *lab.connect(), *lab.connect());
}

TEST_CASE("removing a key of a Lease is a swap") {
  Cluster lab;
  check_removals(lab, *lab.connect());
}

TEST_CASE("helm upgrade and a swap of the Lease do not disturb each other") {
  Cluster lab;
  lab.api.helm_apply(kLease, "1");
  lab.api.merge(kLease, R"({"metadata":{"ownerReferences":[
      {"apiVersion":"apps/v1","kind":"StatefulSet","name":"owner","uid":"7"}]}})");
  const auto witness = lab.connect();
  const WitnessEntry created = done(lab.swap(*witness, 0, record_of("a", 1)));
  lab.api.helm_apply(kLease, "2");
  CHECK(done(lab.read(*lab.connect())) == created);
  CHECK(done(lab.swap(*witness, created.revision, record_of("a", 2))).record == record_of("a", 2));
  CHECK(lab.api.text(kLease, "/metadata/labels/chart") == "2");
  CHECK(lab.api.text(kLease, "/metadata/annotations/release") == "2");
  CHECK(lab.api.text(kLease, "/metadata/ownerReferences/0/name") == "owner");
}

TEST_CASE("a deleted Lease has no record, and is created again so that Helm still owns it") {
  Cluster lab;
  lab.api.helm_apply(kLease, "1");
  const auto a = lab.connect();
  const auto b = lab.connect();
  const WitnessEntry created = done(lab.swap(*a, 0, record_of("a", 1)));
  REQUIRE(done(lab.read(*b)) == created);
  lab.api.remove(kLease);
  CHECK(conflict(lab.swap(*a, created.revision, record_of("a", 2))) == WitnessEntry{});
  CHECK(lab.api.text(kLease, "/reason") == "NotFound");

  // The same record after the same number of writes has another revision.
  const WitnessEntry restored = done(lab.swap(*a, 0, record_of("a", 1)));
  CHECK(conflict(lab.swap(*b, created.revision, record_of("b", 2))) == restored);
  CHECK(lab.api.text(kLease, "/metadata/labels/chart") == "1");
  CHECK(lab.api.text(kLease, "/metadata/annotations/release") == "1");
  lab.api.helm_apply(kLease, "2");
  CHECK(done(lab.read(*b)) == restored);
}

TEST_CASE("an annotation that is no record is damage, which a swap at its revision replaces") {
  Cluster lab;
  const auto witness = lab.connect();
  const WitnessEntry created = done(lab.swap(*witness, 0, record_of("a", 1)));
  lab.api.merge(kLease, R"({"metadata":{"annotations":{"tandemq/witness-record":"hello"}}})");
  CHECK(contains(why_of(lab.swap(*witness, created.revision, record_of("a", 2))), "damaged"));
  CHECK(contains(why_of(lab.swap(*witness, 0, record_of("a", 2))), "damaged"));
  const WitnessOutcome damaged = lab.read(*witness);
  REQUIRE(contains(why_of(damaged), "damaged"));
  const std::uint64_t revision = std::get<WitnessUnknown>(damaged).damaged_revision;
  CHECK(done(lab.swap(*witness, revision, record_of("a", 9))).record == record_of("a", 9));
}

TEST_CASE("a missing right on the Lease is named by every read, before a swap needs it") {
  Cluster lab;
  const std::string lacks = "cannot update the Lease iot/mq: the service account lacks the verb ";
  const auto updater = lab.connect("updater");
  CHECK(why_of(lab.read(*updater)) == lacks + "'create' on it (HTTP 403)");
  CHECK(done(lab.read(*lab.connect())) == WitnessEntry{});
  CHECK(lab.api.text(kLease, "/reason") == "NotFound");

  lab.api.helm_apply(kLease, "1");
  CHECK(done(lab.read(*updater)) == WitnessEntry{});
  const auto reader = lab.connect("reader");
  for (int i = 0; i < 2; ++i)
    CHECK(why_of(lab.read(*reader)) == lacks + "'update' on it (HTTP 403)");
}

TEST_CASE("the primary points the Service at its pod, and a standby changes nothing") {
  Cluster lab;
  lab.api.helm_apply(kService, "1");
  Pod a(lab, "mq-0");
  Pod b(lab, "mq-1");
  a.selector.serve(1);
  a.check();
  b.check();
  CHECK(a.selector.is_confirmed());
  CHECK(b.selector.fault().empty());
  CHECK(b.selector.selected_pod() == "mq-0");
  lab.api.helm_apply(kService, "2");
  CHECK(lab.selected() == "mq-0");

  lab.api.merge(kService, R"({"spec":{"selector":{"app":"other"}}})");
  b.selector.serve(2);
  b.check();
  CHECK(b.selector.is_confirmed());
  CHECK(lab.selected() == "mq-1");
  CHECK(lab.api.text(kService, "/spec/selector/app").empty());
}

TEST_CASE("a late write of an old primary does not take the Service back") {
  Cluster lab;
  lab.api.helm_apply(kService, "1");
  Pod old(lab, "mq-0");
  Pod current(lab, "mq-1");
  old.selector.serve(1);
  REQUIRE(old.step());  // It has read the Service, and is about to write.
  current.selector.serve(2);
  current.check();
  old.confirmed_at = old.now;
  for (int i = 0; i < 2; ++i) old.check();
  CHECK(lab.selected() == "mq-1");
  CHECK(old.selector.fault() ==
        "the Service mq selects mq-1 for term 2, and this is mq-0 in term 1");
}

TEST_CASE("the primary that the witness confirms takes the Service from a pair that was wiped") {
  Cluster lab;
  lab.api.helm_apply(kService, "1");
  Pod wiped(lab, "mq-1");
  wiped.selector.serve(40);
  wiped.check();
  Pod fresh(lab, "mq-0");
  fresh.selector.serve(1);
  fresh.check();
  fresh.confirmed_at = fresh.now;  // Not later than its read of the Service.
  CHECK_FALSE(fresh.step());
  fresh.confirmed_at = fresh.now + 1ms;
  CHECK(fresh.step());
  CHECK(fresh.selector.is_confirmed());
  CHECK(lab.selected() == "mq-0");
  CHECK(lab.api.text(kService, "/metadata/annotations/tandemq~1term") == "1");
}

TEST_CASE("a standby finds a missing Service or right, and a primary a deleted Service") {
  Cluster lab;
  const std::string missing = "cannot get the Service iot/mq: it does not exist (HTTP 404)";
  Pod standby(lab, "mq-1", "reader");
  standby.check();
  CHECK(standby.selector.fault() == missing);
  lab.api.helm_apply(kService, "1");
  standby.check();
  CHECK(standby.selector.fault() ==
        "cannot patch the Service iot/mq: the service account lacks the verb 'patch' on it (HTTP "
        "403)");

  Pod primary(lab, "mq-0");
  primary.selector.serve(1);
  primary.check();
  lab.api.remove(kService);
  primary.check();
  CHECK(primary.selector.fault() == missing);
  lab.api.helm_apply(kService, "1");
  primary.check();
  CHECK(primary.selector.fault().empty());
  CHECK(lab.selected() == "mq-0");
}

}  // namespace tandemq
