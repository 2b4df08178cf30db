#include "tests/unit/outbound/kubernetes_fixture.hpp"

#include "base/os/files.hpp"
#include "outbound/client_tls.hpp"
#include "tests/unit/replication/certificates.hpp"

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

namespace tandemq::tests {

KubernetesFixture::KubernetesFixture(asio::io_context& io, Api api) : io_(io) {
  const char* const real = api == Api::any ? std::getenv("TEST_KUBERNETES_API") : nullptr;
  if (real != nullptr) {
    const char* const accounts = std::getenv("TEST_KUBERNETES_ACCOUNTS");
    REQUIRE(accounts != nullptr);
    url_ = real;
    accounts_ = accounts;
    remove(Kind::lease);
    remove(Kind::service);
    return;
  }
  accounts_ = directory_.path();
  const Authority authority(accounts_, "authority");
  url_ = fake_.emplace(io, authority.issue("localhost")).url();
  for (const std::string account : {"admin", "node", "updater", "reader"}) {
    const std::string files = accounts_ + "/" + account;
    std::filesystem::create_directory(files);
    std::filesystem::copy_file(authority.file(), files + "/ca.crt");
    std::ofstream(files + "/token") << account;
    std::ofstream(files + "/namespace") << "iot";
  }
}

KubernetesAccess KubernetesFixture::access(const std::string& account) const {
  return {parse_kubernetes_url(url_).value(), accounts_ + "/" + account};
}

void KubernetesFixture::run_until(const std::function<bool()>& is_done) {
  const auto deadline = std::chrono::steady_clock::now() + 3 * kTimeout;
  while (!is_done() && std::chrono::steady_clock::now() < deadline) {
    io_.restart();
    io_.run_one_until(deadline);
  }
  REQUIRE(is_done());
}

KubernetesResponse KubernetesFixture::call(KubernetesApi& client, const KubernetesRequest& request,
                                           Milliseconds timeout) {
  KubernetesResponse response;
  bool has_ended = false;
  client.send(request, timeout, [&](const KubernetesResponse& received) {
    response = received;
    has_ended = true;
  });
  CHECK_FALSE(has_ended);
  run_until([&] { return has_ended; });
  return response;
}

HttpRequest KubernetesFixture::request_for(Kind kind) {
  return kubernetes_http_request({kind, KubernetesRequest::Verb::get, "mq"}, "iot");
}

HttpResponse KubernetesFixture::as_admin(const HttpRequest& request) {
  const KubernetesAccess admin = access("admin");
  HttpClient client(io_, admin.url,
                    make_client_context({"", admin.credentials_dir + "/ca.crt", "", ""}).value());
  std::optional<tl::expected<HttpResponse, HttpClient::Failure>> reply;
  client.send(request, "Bearer " + read_file(admin.credentials_dir + "/token").value(),
              std::chrono::steady_clock::now() + kTimeout,
              [&](const auto& received) { reply.emplace(received); });
  run_until([&] { return reply.has_value(); });
  if (!*reply) FAIL(reply->error().reason);
  return **reply;
}

void KubernetesFixture::helm_apply(Kind kind, const std::string& version) {
  const bool is_lease = kind == Kind::lease;
  Json object = {{"apiVersion", is_lease ? "coordination.k8s.io/v1" : "v1"},
                 {"kind", is_lease ? "Lease" : "Service"}};
  object["metadata"]["name"] = "mq";
  object["metadata"]["labels"]["chart"] = version;
  object["metadata"]["annotations"]["release"] = version;
  if (!is_lease) object["spec"]["ports"][0]["port"] = 1883;
  const HttpResponse response =
      as_admin({request_for(kind).path + "?fieldManager=helm", json_text(object), "PATCH",
                "application/apply-patch+yaml"});
  REQUIRE_MESSAGE(response.status / 100 == 2, response.body);
}

void KubernetesFixture::merge(Kind kind, const std::string& patch) {
  const HttpResponse response =
      as_admin({request_for(kind).path, patch, "PATCH", "application/merge-patch+json"});
  REQUIRE_MESSAGE(response.status == 200, response.body);
}

void KubernetesFixture::remove(Kind kind) {
  const HttpResponse response = as_admin({request_for(kind).path, "", "DELETE"});
  REQUIRE_MESSAGE((response.status == 200 || response.status == 404), response.body);
}

Json KubernetesFixture::get(Kind kind) {
  return parse_json(as_admin(request_for(kind)).body).value();
}

std::string KubernetesFixture::text(Kind kind, const std::string& pointer) {
  return get(kind).value(Json::json_pointer(pointer), std::string());
}

}  // namespace tandemq::tests
