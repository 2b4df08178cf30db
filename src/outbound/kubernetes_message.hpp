// kubernetes_message: builds requests to the Kubernetes API for one named object, and parses the
// responses, which are untrusted. Pure functions; any thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "outbound/http_message.hpp"
#include "outbound/kubernetes_fault.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

struct KubernetesRequest {
  enum class Kind : std::uint8_t { lease, service };
  // The verbs of RBAC. `update` is a PUT of the whole object, and `patch` a JSON merge patch.
  enum class Verb : std::uint8_t { get, update, patch };

  Kind kind{};
  Verb verb{};
  std::string name;
  std::string body{};    // JSON; empty for `get`.
  bool dry_run = false;  // The API checks the rights and the change, and stores nothing.
};

struct KubernetesError {
  KubernetesFault fault = KubernetesFault::other;
  std::string text;  // One line that names the verb, the object and the cause.
  // The request was sent twice, and the first one may have been applied.
  bool resent = false;
};

// The stored object, which has metadata.uid and, except after a dry run, metadata.resourceVersion.
using KubernetesResponse = tl::expected<Json, KubernetesError>;

// Returns the HTTP request for the object in the namespace `space`.
HttpRequest kubernetes_http_request(const KubernetesRequest& request, const std::string& space);
// Parses the response to `request`. Only the API's own statement that this object does not exist
// gives `missing`; any other 404 may come from a proxy, or concern the namespace.
KubernetesResponse parse_kubernetes_response(const KubernetesRequest& request,
                                             const std::string& space,
                                             const HttpResponse& response);
// Returns the error "cannot get the Lease NAMESPACE/NAME: REASON". `space` is empty if unknown.
tl::unexpected<KubernetesError> kubernetes_failure(const KubernetesRequest& request,
                                                   const std::string& space, KubernetesFault fault,
                                                   std::string_view reason);

}  // namespace tandemq
