#include "failover/witness/kubernetes_witness.hpp"

#include "failover/witness/lease_protocol.hpp"
#include "failover/witness/queued_witness.hpp"
#include "outbound/kubernetes_api.hpp"

#include <utility>
#include <variant>

namespace tandemq {
namespace {

class KubernetesWitness final : public QueuedWitness {
 public:
  KubernetesWitness(asio::io_context& io, const KubernetesAccess& access, const std::string& lease,
                    Milliseconds timeout)
      : QueuedWitness(io, timeout), request_timeout_(timeout), protocol_(lease), api_(io, access) {}

 private:
  void begin() override {
    if (Clock::now() < deadline()) return send(protocol_.begin(job()));
    WitnessUnknown late{"a request for the Lease has waited too long to be sent"};
    late.api_fault = KubernetesFault::unreachable;
    finish(std::move(late));
  }

  void send(KubernetesRequest request) {
    api_.send(std::move(request), request_timeout_, [this](const KubernetesResponse& response) {
      LeaseProtocol::Next next = protocol_.on_response(response);
      if (auto* const further = std::get_if<KubernetesRequest>(&next))
        return send(std::move(*further));
      finish(std::get<WitnessOutcome>(std::move(next)));
    });
  }

  const Milliseconds request_timeout_;
  LeaseProtocol protocol_;
  KubernetesApi api_;
};

}  // namespace

std::unique_ptr<Witness> make_kubernetes_witness(asio::io_context& io,
                                                 const KubernetesAccess& access,
                                                 const std::string& lease, Milliseconds timeout) {
  return std::make_unique<KubernetesWitness>(io, access, lease, timeout);
}

}  // namespace tandemq
