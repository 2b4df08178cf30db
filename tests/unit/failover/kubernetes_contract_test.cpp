// The Lease and the Service against an API server. `make check` uses the stand-in, and
// tests/e2e/long/test_kubernetes_witness.py runs the same cases against kube-apiserver.
#include "failover/vip/service_selector.hpp"
#include "failover/witness/kubernetes_witness.hpp"
#include "tests/unit/failover/witness/witness_contract.hpp"
#include "tests/unit/outbound/kubernetes_fixture.hpp"

#include <cstdint>
#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using namespace tests::contract;
using failover::ServiceSelector;
using tests::KubernetesFixture;

constexpr auto kLease = KubernetesRequest::Kind::lease;
constexpr auto kService = KubernetesRequest::Kind::service;

struct Cluster : WitnessDriver {
  std::unique_ptr<Witness> connect(const std::string& account = "node") {
    return make_kubernetes_witness(io, api.access(account), "mq", KubernetesFixture::kTimeout);
  }
  std::string selected() {
    return api.text(kService, "/spec/selector/statefulset.kubernetes.io~1pod-name");
  }

  KubernetesFixture api{io, KubernetesFixture::Api::any};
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
  Cluster fixture;
  fixture.api.helm_apply(kLease, "1");
  check_swaps(fixture, *fixture.connect(), *fixture.connect());
  CHECK(fixture.api.text(kLease, "/spec/holderIdentity") == "b");
}

TEST_CASE("two nodes that swap a Lease at the same time have one winner, even if it is missing") {
  Cluster fixture;
  check_races(fixture, *fixture.connect(), *fixture.connect());
}

TEST_CASE("removing a key of a Lease is a swap") {
  Cluster fixture;
  check_removals(fixture, *fixture.connect());
}

TEST_CASE("helm upgrade and a swap of the Lease do not disturb each other") {
  Cluster fixture;
  fixture.api.helm_apply(kLease, "1");
  fixture.api.merge(kLease, R"({"metadata":{"ownerReferences":[
      {"apiVersion":"apps/v1","kind":"StatefulSet","name":"owner","uid":"7"}]}})");
  const auto witness = fixture.connect();
  const WitnessEntry created = done(fixture.swap(*witness, 0, record_of("a", 1)));
  fixture.api.helm_apply(kLease, "2");
  CHECK(done(fixture.read(*fixture.connect())) == created);
  CHECK(done(fixture.swap(*witness, created.revision, record_of("a", 2))).record ==
        record_of("a", 2));
  CHECK(fixture.api.text(kLease, "/metadata/labels/chart") == "2");
  CHECK(fixture.api.text(kLease, "/metadata/annotations/release") == "2");
  CHECK(fixture.api.text(kLease, "/metadata/ownerReferences/0/name") == "owner");
}

TEST_CASE("a deleted Lease has no record, and is created again so that Helm still owns it") {
  Cluster fixture;
  fixture.api.helm_apply(kLease, "1");
  const auto a = fixture.connect();
  const auto b = fixture.connect();
  const WitnessEntry created = done(fixture.swap(*a, 0, record_of("a", 1)));
  REQUIRE(done(fixture.read(*b)) == created);
  fixture.api.remove(kLease);
  CHECK(conflict(fixture.swap(*a, created.revision, record_of("a", 2))) == WitnessEntry{});
  CHECK(fixture.api.text(kLease, "/reason") == "NotFound");

  // The same record after the same number of writes has another revision.
  const WitnessEntry restored = done(fixture.swap(*a, 0, record_of("a", 1)));
  CHECK(conflict(fixture.swap(*b, created.revision, record_of("b", 2))) == restored);
  CHECK(fixture.api.text(kLease, "/metadata/labels/chart") == "1");
  CHECK(fixture.api.text(kLease, "/metadata/annotations/release") == "1");
  fixture.api.helm_apply(kLease, "2");
  CHECK(done(fixture.read(*b)) == restored);
}

TEST_CASE("an annotation that is no record is damage, which a swap at its revision replaces") {
  Cluster fixture;
  const auto witness = fixture.connect();
  const WitnessEntry created = done(fixture.swap(*witness, 0, record_of("a", 1)));
  fixture.api.merge(kLease, R"({"metadata":{"annotations":{"tandemq/witness-record":"hello"}}})");
  CHECK(contains(why_of(fixture.swap(*witness, created.revision, record_of("a", 2))), "damaged"));
  CHECK(contains(why_of(fixture.swap(*witness, 0, record_of("a", 2))), "damaged"));
  const WitnessOutcome damaged = fixture.read(*witness);
  REQUIRE(contains(why_of(damaged), "damaged"));
  const std::uint64_t revision = std::get<WitnessUnknown>(damaged).damaged_revision;
  CHECK(done(fixture.swap(*witness, revision, record_of("a", 9))).record == record_of("a", 9));
}

TEST_CASE("a missing right on the Lease is named by every read, before a swap needs it") {
  Cluster fixture;
  const std::string lacks = "cannot update the Lease iot/mq: the service account lacks the verb ";
  const auto updater = fixture.connect("updater");
  CHECK(why_of(fixture.read(*updater)) == lacks + "'create' on it (HTTP 403)");
  CHECK(done(fixture.read(*fixture.connect())) == WitnessEntry{});
  CHECK(fixture.api.text(kLease, "/reason") == "NotFound");

  fixture.api.helm_apply(kLease, "1");
  CHECK(done(fixture.read(*updater)) == WitnessEntry{});
  const auto reader = fixture.connect("reader");
  for (int i = 0; i < 2; ++i)
    CHECK(why_of(fixture.read(*reader)) == lacks + "'update' on it (HTTP 403)");
}

TEST_CASE("the primary points the Service at its pod, and a standby changes nothing") {
  Cluster fixture;
  fixture.api.helm_apply(kService, "1");
  Pod a(fixture, "mq-0");
  Pod b(fixture, "mq-1");
  a.selector.serve(1);
  a.check();
  b.check();
  CHECK(a.selector.is_confirmed());
  CHECK(b.selector.fault().empty());
  CHECK(b.selector.selected_pod() == "mq-0");
  fixture.api.helm_apply(kService, "2");
  CHECK(fixture.selected() == "mq-0");

  fixture.api.merge(kService, R"({"spec":{"selector":{"app":"other"}}})");
  b.selector.serve(2);
  b.check();
  CHECK(b.selector.is_confirmed());
  CHECK(fixture.selected() == "mq-1");
  CHECK(fixture.api.text(kService, "/spec/selector/app").empty());
}

TEST_CASE("a late write of an old primary does not take the Service back") {
  Cluster fixture;
  fixture.api.helm_apply(kService, "1");
  Pod old(fixture, "mq-0");
  Pod current(fixture, "mq-1");
  old.selector.serve(1);
  REQUIRE(old.step());  // It has read the Service, and is about to write.
  current.selector.serve(2);
  current.check();
  old.confirmed_at = old.now;
  for (int i = 0; i < 2; ++i) old.check();
  CHECK(fixture.selected() == "mq-1");
  CHECK(old.selector.fault() ==
        "the Service mq selects mq-1 for term 2, and this is mq-0 in term 1");
}

TEST_CASE("the primary that the witness confirms takes the Service from a pair that was wiped") {
  Cluster fixture;
  fixture.api.helm_apply(kService, "1");
  Pod wiped(fixture, "mq-1");
  wiped.selector.serve(40);
  wiped.check();
  Pod fresh(fixture, "mq-0");
  fresh.selector.serve(1);
  fresh.check();
  fresh.confirmed_at = fresh.now;  // Not later than its read of the Service.
  CHECK_FALSE(fresh.step());
  fresh.confirmed_at = fresh.now + 1ms;
  CHECK(fresh.step());
  CHECK(fresh.selector.is_confirmed());
  CHECK(fixture.selected() == "mq-0");
  CHECK(fixture.api.text(kService, "/metadata/annotations/tandemq~1term") == "1");
}

TEST_CASE("a standby finds a missing Service or right, and a primary a deleted Service") {
  Cluster fixture;
  const std::string missing = "cannot get the Service iot/mq: it does not exist (HTTP 404)";
  Pod standby(fixture, "mq-1", "reader");
  standby.check();
  CHECK(standby.selector.fault() == missing);
  fixture.api.helm_apply(kService, "1");
  standby.check();
  CHECK(standby.selector.fault() ==
        "cannot patch the Service iot/mq: the service account lacks the verb 'patch' on it (HTTP "
        "403)");

  Pod primary(fixture, "mq-0");
  primary.selector.serve(1);
  primary.check();
  fixture.api.remove(kService);
  primary.check();
  CHECK(primary.selector.fault() == missing);
  fixture.api.helm_apply(kService, "1");
  primary.check();
  CHECK(primary.selector.fault().empty());
  CHECK(fixture.selected() == "mq-0");
}

}  // namespace tandemq
