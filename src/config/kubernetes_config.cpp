#include "config/kubernetes_config.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/config.hpp"
#include "config/service_url.hpp"

#include <cstddef>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kObjectNameMax = 253;
constexpr std::size_t kLabelValueMax = 63;  // Also the limit for the name of a Service.

bool is_object_name(const std::string& name, std::size_t size_max) {
  return name.size() <= size_max && is_alphanumeric_or("-.", name) && to_lower(name) == name &&
         trim(name, "-.") == name;
}

}  // namespace

void check_kubernetes(const Config& config, std::vector<Finding>& findings) {
  const auto error = [&](std::string text) {
    findings.push_back({Finding::Severity::error, std::move(text)});
  };
  const auto check_name = [&](std::string_view key, const std::string& name, std::size_t size_max) {
    if (is_object_name(name, size_max)) return;
    error(
        fmt::format("{} = '{}': expected the name of a Kubernetes object, without its namespace: "
                    "up to {} lower-case letters, digits, '-' or '.'",
                    key, name, size_max));
  };
  const std::string& lease = config.witness.kubernetes_lease;
  const std::string& service = config.failover.vip_kubernetes_service;
  check_name("witness.kubernetes_lease", lease, kObjectNameMax);
  check_name("vip.kubernetes_service", service, kLabelValueMax);
  check_name("kubernetes.pod", config.kubernetes.pod, kLabelValueMax);
  if (!lease.empty() && !config.witness.etcd.empty())
    error("witness.etcd and witness.kubernetes_lease are set: a pair has one witness. Remove one");
  if (!service.empty() && !has_witness(config))
    error(
        "vip.kubernetes_service is set and there is no witness: in Kubernetes, a refused "
        "connection does not prove that the other node is dead. Set witness.kubernetes_lease");
  if (!service.empty() && !is_in_pair(config))
    findings.push_back({Finding::Severity::warning,
                        "vip.kubernetes_service is not used without replication.nodes or "
                        "replication.peer: give the Service of a single node a selector"});
  if (config.kubernetes.api.empty()) return;
  if (const auto url = parse_kubernetes_url(config.kubernetes.api); !url) error(url.error().text);
}

}  // namespace tandemq
