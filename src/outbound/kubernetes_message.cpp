#include "outbound/kubernetes_message.hpp"

#include "base/fmt.hpp"
#include "outbound/json_reply.hpp"

#include <array>
#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

struct ObjectKind {
  std::string_view name;
  std::string_view group_path;
  std::string_view resource;
};
// In the order of KubernetesRequest::Kind.
constexpr std::array<ObjectKind, 2> kObjectKinds = {
    {{"Lease", "/apis/coordination.k8s.io/v1", "leases"}, {"Service", "/api/v1", "services"}}};

struct ApiVerb {
  std::string_view name;
  std::string_view method;
  std::string_view content_type;
};
// In the order of KubernetesRequest::Verb.
constexpr std::array<ApiVerb, 3> kApiVerbs = {{{"get", "GET", "application/json"},
                                               {"update", "PUT", "application/json"},
                                               {"patch", "PATCH", "application/merge-patch+json"}}};

const ObjectKind& object_kind_of(const KubernetesRequest& request) {
  return kObjectKinds[static_cast<std::size_t>(request.kind)];
}

const ApiVerb& api_verb_of(const KubernetesRequest& request) {
  return kApiVerbs[static_cast<std::size_t>(request.verb)];
}

bool is_requested_object(const KubernetesRequest& request, const Json& object) {
  const Json metadata = object_member(object, "metadata");
  return string_member(object, "kind") == object_kind_of(request).name &&
         string_member(metadata, "name") == request.name &&
         !string_member(metadata, "uid").empty() &&
         (request.dry_run || !string_member(metadata, "resourceVersion").empty());
}

// Returns the cause and the reason of a refusal. `json` is the parsed body, normally a Status.
std::pair<KubernetesFault, std::string> explain_refusal(const KubernetesRequest& request,
                                                        const HttpResponse& response,
                                                        const Json& json) {
  const int status = response.status;
  const std::string message = string_member(json, "message");
  const auto says = [&](const std::string& words) { return message.find(words) != message.npos; };
  const std::string quoted = fmt::format("the API responds with HTTP {}: {}", status,
                                         printable_reason(json, response.body));
  if (status == 401)
    return {KubernetesFault::unauthorized,
            "the API rejects the service account's token (HTTP 401)"};
  if (status == 403) {
    // A PUT of an object that does not exist also needs `create`.
    for (const std::string_view verb : {api_verb_of(request).name, std::string_view("create")})
      if (says(fmt::format("cannot {} resource", verb)))
        return {KubernetesFault::forbidden,
                fmt::format("the service account lacks the verb '{}' on it (HTTP 403)", verb)};
    return {KubernetesFault::forbidden, quoted};
  }
  const Json details = object_member(json, "details");
  if (status == 404 && string_member(json, "reason") == "NotFound" &&
      string_member(details, "kind") == object_kind_of(request).resource &&
      string_member(details, "name") == request.name)
    return {KubernetesFault::missing, "it does not exist (HTTP 404)"};
  // A PUT that was to create the object gets 422 if the object exists.
  if (status == 409 || (status == 422 && says("metadata.resourceVersion")))
    return {KubernetesFault::conflict, "it has changed meanwhile"};
  return {status == 429 || status >= 500 ? KubernetesFault::overloaded : KubernetesFault::other,
          quoted};
}

}  // namespace

HttpRequest kubernetes_http_request(const KubernetesRequest& request, const std::string& space) {
  const ObjectKind& kind = object_kind_of(request);
  const ApiVerb& verb = api_verb_of(request);
  std::string path =
      fmt::format("{}/namespaces/{}/{}/{}", kind.group_path, space, kind.resource, request.name);
  // A GET without a resourceVersion is linearizable.
  if (request.verb != KubernetesRequest::Verb::get) path += "?fieldManager=tandemq";
  if (request.dry_run) path += "&dryRun=All";
  return {std::move(path), request.body, verb.method, verb.content_type};
}

KubernetesResponse parse_kubernetes_response(const KubernetesRequest& request,
                                             const std::string& space,
                                             const HttpResponse& response) {
  Json json = parse_json(response.body).value_or(Json());
  if (response.status != 200 && response.status != 201) {
    const auto refusal = explain_refusal(request, response, json);
    return kubernetes_failure(request, space, refusal.first, refusal.second);
  }
  if (is_requested_object(request, json)) return json;
  return kubernetes_failure(request, space, KubernetesFault::other,
                            "the response is not that object; check kubernetes.api");
}

tl::unexpected<KubernetesError> kubernetes_failure(const KubernetesRequest& request,
                                                   const std::string& space, KubernetesFault fault,
                                                   std::string_view reason) {
  return tl::unexpected<KubernetesError>(
      KubernetesError{fault, fmt::format("cannot {} the {} {}{}: {}", api_verb_of(request).name,
                                         object_kind_of(request).name,
                                         space.empty() ? "" : space + "/", request.name, reason)});
}

}  // namespace tandemq
