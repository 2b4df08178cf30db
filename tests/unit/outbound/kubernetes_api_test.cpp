#include "outbound/kubernetes_api.hpp"

#include "base/os/files.hpp"
#include "tests/unit/free_port.hpp"
#include "tests/unit/outbound/kubernetes_fixture.hpp"
#include "tests/unit/replication/certificates.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <doctest/doctest.h>
#include <sys/stat.h>

namespace tandemq {
namespace {

using tests::KubernetesFixture;
using Fault = KubernetesFault;

const KubernetesRequest kGetLease{KubernetesRequest::Kind::lease, KubernetesRequest::Verb::get,
                                  "mq"};

struct Bed {
  Bed() {
    fixture.helm_apply(KubernetesRequest::Kind::lease, "1");
    fixture.controls() = {};
  }
  // Returns the text of the error with which a request must fail.
  std::string error_of(KubernetesApi& api, Fault fault,
                       Milliseconds timeout = KubernetesFixture::kTimeout) {
    const KubernetesResponse response = fixture.call(api, kGetLease, timeout);
    REQUIRE_FALSE(response.has_value());
    CHECK(response.error().fault == fault);
    return response.error().text;
  }
  bool succeeds(KubernetesApi& api) { return fixture.call(api, kGetLease).has_value(); }
  [[nodiscard]] std::string path(const std::string& file) const {
    return access.credentials_dir + "/" + file;
  }
  void put(const std::string& file, const std::string& content) const {
    REQUIRE(replace_file_unsynced(path(file), content, 0600).has_value());
  }

  asio::io_context io;
  KubernetesFixture fixture{io, KubernetesFixture::Api::stand_in};
  KubernetesAccess access = fixture.access("node");
};

}  // namespace

TEST_CASE("the address of the Kubernetes API comes from the setting, or else from the pod") {
  ::setenv("KUBERNETES_SERVICE_HOST", "fd00:10:96::1", 1);
  ::setenv("KUBERNETES_SERVICE_PORT", "443", 1);
  KubernetesConfig config;
  CHECK(kubernetes_access_of(config).value().url.text == "https://[fd00:10:96::1]:443");
  CHECK(kubernetes_access_of(config).value().url.host == "fd00:10:96::1");
  ::unsetenv("KUBERNETES_SERVICE_HOST");
  ::unsetenv("KUBERNETES_SERVICE_PORT");
  CHECK(kubernetes_access_of(config).error().text.starts_with("kubernetes.api is empty"));
  config.api = "https://api:6443";
  CHECK(kubernetes_access_of(config).value().url.port == 6443);
}

TEST_CASE("a renewed token is used on the same connection to the Kubernetes API") {
  Bed bed;
  bed.access.refresh_interval = 0ms;
  KubernetesApi api(bed.io, bed.access);
  REQUIRE(bed.succeeds(api));
  CHECK(bed.fixture.controls().token == "node");
  bed.put("token", "node.renewed\n");
  while (bed.fixture.controls().token != "node.renewed") REQUIRE(bed.succeeds(api));
  CHECK(bed.fixture.controls().connections == 1);
}

TEST_CASE("unusable credentials are named, and read again for the next request") {
  Bed bed;
  KubernetesApi api(bed.io, bed.access);
  const std::string authority = read_file(bed.path("ca.crt")).value();
  std::filesystem::remove(bed.path("token"));
  CHECK(bed.error_of(api, Fault::credentials) == "cannot get the Lease mq: '" + bed.path("token") +
                                                     "' cannot be read: No such file or directory");
  bed.put("token", "node\r\nX-Forged: 1");
  CHECK(bed.error_of(api, Fault::credentials).ends_with("/token' is empty or malformed"));
  bed.put("token", "expired");
  bed.put("ca.crt", "garbage");
  CHECK(bed.error_of(api, Fault::credentials).find(bed.path("ca.crt")) != std::string::npos);
  const tests::Authority stranger(bed.access.credentials_dir, "stranger");
  bed.put("ca.crt", read_file(stranger.file()).value());
  CHECK(bed.error_of(api, Fault::credentials).find("certificate is refused") != std::string::npos);
  CHECK(bed.fixture.controls().methods.empty());
  bed.put("ca.crt", authority);
  CHECK(bed.error_of(api, Fault::unauthorized) ==
        "cannot get the Lease iot/mq: the API rejects the service account's token (HTTP 401)");
  bed.put("token", "node");
  CHECK(bed.succeeds(api));
}

TEST_CASE("a token file that blocks does not block the thread that asks the Kubernetes API") {
  Bed bed;
  std::filesystem::remove(bed.path("token"));
  REQUIRE(::mkfifo(bed.path("token").c_str(), 0600) == 0);
  KubernetesApi api(bed.io, bed.access);
  CHECK(bed.error_of(api, Fault::credentials, 1ms).ends_with("were not read in time"));
  std::ofstream(bed.path("token")) << "node";
  CHECK(bed.succeeds(api));
}

TEST_CASE("a connection to the Kubernetes API that hangs is abandoned") {
  Bed bed;
  KubernetesApi api(bed.io, bed.access);
  REQUIRE(bed.succeeds(api));
  bed.fixture.controls().hangs = true;
  CHECK(bed.error_of(api, Fault::unreachable, 20ms) ==
        "cannot get the Lease iot/mq: the API at " + bed.access.url.text +
            " does not respond (no response in time)");
  bed.fixture.controls().hangs = false;
  CHECK(bed.succeeds(api));
  CHECK(bed.fixture.controls().connections == 2);
}

TEST_CASE("a Kubernetes API that is down or overloaded is an outage, and no missing object") {
  Bed bed;
  KubernetesApi api(bed.io, bed.access);
  auto& controls = bed.fixture.controls();
  controls.body = R"({"kind":"Status","message":"try\nlater"})";
  for (const int status : {429, 500, 503}) {
    controls.status = status;
    CHECK(bed.error_of(api, Fault::overloaded)
              .ends_with("HTTP " + std::to_string(status) + ": try.later"));
  }
  controls.status = 403;
  CHECK(bed.error_of(api, Fault::forbidden).ends_with("HTTP 403: try.later"));
  // Neither a proxy's page nor a missing namespace says that the object is missing.
  for (const char* body :
       {"", "404 page not found", "[]", R"({"kind":"Lease","metadata":{"name":"mq"}})",
        R"({"reason":"NotFound","details":{"name":"mq","kind":"namespaces"}})"}) {
    CAPTURE(body);
    controls.body = body;
    for (const int status : {200, 404}) {
      controls.status = status;
      bed.error_of(api, Fault::other);
    }
  }
  bed.access.url.port = tests::free_port();
  KubernetesApi lost(bed.io, bed.access);
  CHECK(bed.error_of(lost, Fault::unreachable).find("cannot be reached") != std::string::npos);
}

TEST_CASE("a request to the Kubernetes API that was dropped reports nothing") {
  Bed bed;
  KubernetesApi api(bed.io, bed.access);
  int calls = 0;
  for (int i = 0; i < 2; ++i) {  // While it waits for the files, and then for the response.
    api.send(kGetLease, KubernetesFixture::kTimeout, [&](const KubernetesResponse&) { ++calls; });
    api.disconnect();
    CHECK(bed.succeeds(api));
  }
  CHECK(calls == 0);
}

}  // namespace tandemq
