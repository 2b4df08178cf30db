// Input: the body with which the Kubernetes API responds to every request. A job of the witness
// ends, an error never counts as a record, and whatever is sent back is JSON.
#include "base/ensure.hpp"
#include "failover/vip/service_selector.hpp"
#include "failover/witness/lease_protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

namespace {

using namespace tandemq;

KubernetesResponse respond(const KubernetesRequest& request, const HttpResponse& response) {
  ENSURE(request.body.empty() || is_json(request.body), "a request has JSON");
  return parse_kubernetes_response(request, "iot", response);
}

void run_lease(const HttpResponse& response) {
  LeaseProtocol protocol("mq");
  const WitnessRecord record = first_record({"a", 1, "boot"}, {1, 1}, ReplicationMode::written);
  for (const WitnessJob& job : {WitnessJob{}, WitnessJob{0U, record}}) {
    LeaseProtocol::Next next = protocol.begin(job);
    for (int requests = 0; next.index() == 0; ++requests) {
      ENSURE(requests < 20, "a job ends");
      next = protocol.on_response(respond(std::get<KubernetesRequest>(next), response));
    }
    const auto* const done = std::get_if<WitnessDone>(&std::get<WitnessOutcome>(next));
    ENSURE(done == nullptr || !done->entry.record || response.status == 200,
           "an error is no record");
  }
}

void run_service(const HttpResponse& response) {
  failover::ServiceSelector selector("mq", "mq-0");
  selector.serve(2);
  for (int i = 0; i < 2; ++i)
    if (const auto request = selector.due(Instant{2}, Instant{1}))
      selector.on_response(respond(*request, response), Instant{1});
  ENSURE(selector.is_confirmed() == selector.fault().empty(), "a wrong selector has a reason");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  for (const int status : {200, 403, 404, 422}) {
    const HttpResponse response{status, std::string(reinterpret_cast<const char*>(data), size)};
    run_lease(response);
    run_service(response);
  }
  return 0;
}
