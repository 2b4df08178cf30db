// KubernetesFixture: a Kubernetes API with the namespace "iot", which has no Lease and no Service
// "mq" at first, and with the accounts of FakeKubernetes. It also plays the administrator and Helm.
#pragma once

#include "base/json.hpp"
#include "base/time.hpp"
#include "outbound/kubernetes_api.hpp"
#include "tests/unit/outbound/fake_kubernetes.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <asio/io_context.hpp>

namespace tandemq::tests {

class KubernetesFixture {
 public:
  using Kind = KubernetesRequest::Kind;
  enum class Api : std::uint8_t {
    stand_in,
    // The server at the URL in TEST_KUBERNETES_API if that is set, and otherwise the stand-in.
    // TEST_KUBERNETES_ACCOUNTS is then a directory with the credentials directory of each account.
    any,
  };
  static constexpr Milliseconds kTimeout = 20s;  // For a request that must not time out.

  KubernetesFixture(asio::io_context& io, Api api);

  [[nodiscard]] KubernetesAccess access(const std::string& account) const;
  // Returns the faults and observations of the stand-in.
  [[nodiscard]] FakeKubernetes::Controls& controls() { return fake_.value().controls(); }
  // Sends a request with `client`, and waits for its end.
  KubernetesResponse call(KubernetesApi& client, const KubernetesRequest& request,
                          Milliseconds timeout = kTimeout);

  // Installs or upgrades the object by server-side apply, with the label "chart" and the annotation
  // "release" set to `version`. Fails the test if that conflicts.
  void helm_apply(Kind kind, const std::string& version);
  void merge(Kind kind, const std::string& patch);
  void remove(Kind kind);
  [[nodiscard]] Json get(Kind kind);
  // Returns the string at a JSON pointer into the object, or "" if there is none.
  [[nodiscard]] std::string text(Kind kind, const std::string& pointer);

 private:
  void run_until(const std::function<bool()>& is_done);
  [[nodiscard]] static HttpRequest request_for(Kind kind);
  HttpResponse as_admin(const HttpRequest& request);

  asio::io_context& io_;
  TempDirectory directory_;
  std::optional<FakeKubernetes> fake_;
  std::string url_;
  std::string accounts_;
};

}  // namespace tandemq::tests
