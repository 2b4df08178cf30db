// Timing and logging. kubernetes_contract_test.cpp checks the requests against an API server.
#include "failover/vip/service_selector.hpp"

#include <optional>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

KubernetesResponse service_with(const std::string& pod, const std::string& term) {
  Json service = Json::object();
  service["metadata"]["resourceVersion"] = "7";
  service["metadata"]["annotations"][kTermAnnotation] = term;
  service["spec"]["selector"][kPodLabel] = pod;
  return service;
}

KubernetesResponse failed(KubernetesFault fault) {
  return tl::unexpected<KubernetesError>(KubernetesError{fault, "it fails"});
}

struct Bed {
  // Waits for the next request and gives it `response`. Returns the time that it took.
  Milliseconds respond(const KubernetesResponse& response) {
    const Instant began = now;
    while (!selector.due({}, now)) {
      now += 50ms;
      REQUIRE(now - began < 1min);
    }
    CHECK_FALSE(selector.due({}, now + 1min).has_value());
    if (selector.on_response(response, now)) ++lines;
    return now - began;
  }

  ServiceSelector selector{"mq", "mq-0"};
  Instant now{1'000'000};
  int lines = 0;
};

}  // namespace

TEST_CASE("a new primary writes the selector at once, and retries until the API is back") {
  Bed bed;
  bed.respond(service_with("mq-1", "1"));
  bed.respond(service_with("mq-0", "0"));  // The dry run.
  CHECK(bed.selector.selected_pod() == "mq-1");
  bed.selector.serve(2);
  CHECK(bed.selector.fault() == "the Service mq has not been read in this term");
  CHECK(bed.respond(failed(KubernetesFault::unreachable)) == 0ms);
  for (int i = 0; i < 50; ++i) CHECK(bed.respond(failed(KubernetesFault::unreachable)) == 100ms);
  CHECK(bed.selector.fault() == "it fails");
  CHECK(bed.lines == 1);
  bed.respond(service_with("mq-1", "1"));
  CHECK(bed.respond(failed(KubernetesFault::conflict)) == 0ms);
  CHECK(bed.respond(service_with("mq-1", "1")) == 100ms);
  CHECK_FALSE(bed.selector.is_confirmed());
  CHECK(bed.respond(service_with("mq-0", "2")) == 0ms);
  CHECK(bed.selector.is_confirmed());
  CHECK(bed.respond(service_with("mq-0", "2")) == 5s);
}

TEST_CASE("a confirmed selector counts while the API is away, but not once it is seen wrong") {
  Bed bed;
  bed.selector.serve(2);
  bed.respond(service_with("mq-0", "2"));
  bed.respond(failed(KubernetesFault::overloaded));
  CHECK(bed.selector.fault().empty());
  CHECK(bed.selector.error().has_value());
  bed.respond(service_with("mq-1", "2"));
  CHECK(bed.selector.fault().starts_with("the Service mq selects mq-1"));
}

TEST_CASE("a standby checks the Service rarely, and logs a missing right once") {
  Bed bed;
  for (int i = 0; i < 5; ++i) {
    CHECK(bed.respond(service_with("mq-1", "1")) == (i == 0 ? 0s : 1s));
    CHECK(bed.selector.fault().empty() == (i == 0));
    bed.respond(failed(KubernetesFault::forbidden));
  }
  CHECK(bed.lines == 1);
  bed.respond(service_with("mq-1", "1"));
  bed.respond(service_with("mq-0", "0"));
  CHECK(bed.selector.fault().empty());
  CHECK(bed.lines == 2);
  CHECK(bed.respond(service_with("mq-1", "1")) == 30s);
}
