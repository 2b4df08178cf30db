// The faults that only the stand-in can play. kubernetes_contract_test.cpp has the other cases.
#include "failover/witness/kubernetes_witness.hpp"

#include "tests/failover/witness/witness_contract.hpp"
#include "tests/outbound/kubernetes_lab.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using namespace tests::contract;
using tests::KubernetesLab;
using Methods = std::vector<std::string>;

// A witness whose Lease has a record.
struct Lab : WitnessDriver {
  Lab() {
    entry = done(swap(*witness, 0, record_of("a", 1)));
    api.controls() = {};
  }
  WitnessOutcome swap_next() { return swap(*witness, entry.revision, record_of("a", 2)); }

  KubernetesLab api{io, KubernetesLab::Api::stand_in};
  std::unique_ptr<Witness> witness =
      make_kubernetes_witness(io, api.access("node"), "mq", KubernetesLab::kTimeout);
  WitnessEntry entry;
};

}  // namespace

TEST_CASE("a read and a swap of the Lease take one request each, on the kept connection") {
  Lab lab;
  CHECK(done(lab.read(*lab.witness)) == lab.entry);
  CHECK(done(lab.swap_next()).record == record_of("a", 2));
  CHECK(lab.api.controls().methods == Methods{"GET", "PUT"});
  CHECK(lab.api.controls().connections == 0);
}

TEST_CASE("a swap of the Lease whose response was lost is done, and no conflict") {
  Lab lab;
  lab.api.controls().lost_responses = 1;
  const WitnessEntry swapped = done(lab.swap_next());
  CHECK(swapped.record == record_of("a", 2));
  CHECK(lab.api.controls().methods == Methods{"PUT", "PUT", "GET"});
  CHECK(done(lab.read(*lab.witness)) == swapped);
}

TEST_CASE("a swap outlasts a few foreign changes of the Lease, and reports endless ones") {
  Lab lab;
  lab.api.controls().rival_writes = 1'000;
  CHECK(why_of(lab.swap_next()).ends_with("another program keeps changing it"));
  lab.api.controls().rival_writes = 3;
  CHECK(done(lab.swap_next()).record == record_of("a", 2));
}

TEST_CASE("an error of the Kubernetes API is unknown, and never a missing record") {
  Lab lab;
  for (const int status : {200, 401, 403, 404, 429, 500}) {
    CAPTURE(status);
    lab.api.controls().status = status;
    for (const WitnessOutcome& outcome : {lab.read(*lab.witness), lab.swap_next()}) {
      CHECK(contains(why_of(outcome), " the Lease iot/mq: "));
      CHECK(std::get<WitnessUnknown>(outcome).api_fault.has_value());
      CHECK_FALSE(std::get<WitnessUnknown>(outcome).full);
    }
  }
  // After a failed write, one read proves that writing works again.
  lab.api.controls() = {};
  for (int i = 0; i < 2; ++i) CHECK(done(lab.read(*lab.witness)) == lab.entry);
  CHECK(lab.api.controls().methods == Methods{"GET", "dry PUT", "GET"});
}

TEST_CASE("a callback may destroy the witness of a Lease, which then reports nothing more") {
  Lab lab;
  int calls = 0;
  for (int i = 0; i < 3; ++i) {
    lab.witness->read([&](const WitnessOutcome&) {
      ++calls;
      lab.witness.reset();
    });
  }
  lab.run_until([&] { return calls == 1; });
  CHECK(lab.api.text(KubernetesRequest::Kind::lease, "/spec/holderIdentity") == "a");
  CHECK(calls == 1);
}

}  // namespace tandemq
