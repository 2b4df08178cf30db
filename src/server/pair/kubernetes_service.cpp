#include "server/pair/kubernetes_service.hpp"

#include "base/text.hpp"
#include "config/files.hpp"
#include "outbound/kubernetes_api.hpp"

#include <string>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kServiceReadTimeout = 800ms;
// A patch follows a read that has just proved the connection, and may pass admission webhooks.
constexpr Milliseconds kServicePatchTimeout = 3s;

Result<std::string> pod_name_of(const KubernetesConfig& config) {
  if (!config.pod.empty()) return config.pod;
  const std::string host = own_host_name();
  const std::string pod = host.substr(0, host.find('.'));
  const std::size_t dash = pod.rfind('-');
  if (dash != std::string::npos && is_digits(pod.substr(dash + 1))) return pod;
  return failure(
      "vip.kubernetes_service: the host name '{}' is not the name of a StatefulSet's pod, such as "
      "mq-0: set kubernetes.pod",
      host);
}

}  // namespace

KubernetesService::KubernetesService(const NodeParts& node,
                                     const failover::PairController& controller, Log log)
    : node_(node), controller_(controller), log_(std::move(log)) {}

KubernetesService::~KubernetesService() = default;

Result<void> KubernetesService::start() {
  const Config& config = node_.config();
  if (config.failover.vip_kubernetes_service.empty()) return {};
  const TRY(access, kubernetes_access_of(config.kubernetes));
  const TRY(pod, pod_name_of(config.kubernetes));
  selector_.emplace(config.failover.vip_kubernetes_service, *pod);
  api_ = std::make_unique<KubernetesApi>(node_.io, *access);
  return {};
}

void KubernetesService::poll() {
  if (api_ == nullptr || is_stopped_) return;
  const bool serves = traits_of(controller_.machine().role()).may_hold_vip;
  if (!serves && selector_->serves()) return stop();
  if (serves && !selector_->serves()) {
    // The idle connection may lead to an API server that was lost together with the old primary.
    api_->disconnect();
    selector_->serve(node_.file.state().term_seen.counter);
  }
  const Instant confirmed_at =
      controller_.settings().witness ? controller_.witness()->confirmed_at() : Instant{};
  auto request = selector_->due(confirmed_at, node_.clock.now());
  if (!request) return;
  const Milliseconds timeout =
      request->verb == KubernetesRequest::Verb::get ? kServiceReadTimeout : kServicePatchTimeout;
  api_->send(std::move(*request), timeout, [this](const KubernetesResponse& response) {
    if (const auto line = selector_->on_response(response, node_.clock.now())) log_(*line);
    poll();
  });
}

void KubernetesService::stop() {
  is_stopped_ = true;
  if (api_ != nullptr) api_->disconnect();
}

void KubernetesService::add_to(failover::LocalFaults& faults) const {
  const std::string fault = selector_ ? selector_->fault() : "";
  if (fault.empty() || !faults.route.empty()) return;
  faults.route_api_away = selector_->error() && is_outage(selector_->error()->fault);
  // Both nodes log each new blocker of the standby, so its text does not vary with the cause.
  faults.route = selector_->serves()
                     ? fault + ". Check the Service and the Role of the service account"
                     : "its requests for the Service fail. Run 'tandemqctl problems' on that node";
}

void KubernetesService::add_to(PairStatus& status) const {
  const failover::WitnessProtocol* const witness = controller_.witness();
  if (witness != nullptr && witness->api_fault()) status.kubernetes_error = witness->error();
  if (!selector_) return;
  const auto& error = selector_->error();
  if (error && status.kubernetes_error.empty()) status.kubernetes_error = error->text;
  status.service = {node_.config().failover.vip_kubernetes_service, selector_->selected_pod(),
                    selector_->is_confirmed(), error ? error->text : selector_->fault()};
}

}  // namespace tandemq
