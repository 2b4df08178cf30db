#include "outbound/kubernetes_api.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/os/files.hpp"
#include "base/os/thread_name.hpp"
#include "base/text.hpp"
#include "outbound/client_tls.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr std::size_t kCredentialFileMax = 1 << 20;  // Bytes; ca.crt may be a large bundle.

// Returns the content of a file that holds one word, which goes into the head of a request.
Result<std::string> read_credential(const std::string& path, std::string_view punctuation) {
  const TRY(text, read_file(path, kCredentialFileMax));
  const std::string_view word = trim(*text);
  if (word.empty() || !is_alphanumeric_or(punctuation, word))
    return failure("'{}' is empty or malformed", path);
  return std::string(word);
}

}  // namespace

Result<KubernetesAccess> kubernetes_access_of(const KubernetesConfig& config) {
  std::string text = config.api;
  if (text.empty()) {
    const char* const host = std::getenv("KUBERNETES_SERVICE_HOST");
    const char* const port = std::getenv("KUBERNETES_SERVICE_PORT");
    const auto number = parse_number<std::uint16_t>(port == nullptr ? "" : port);
    if (host == nullptr || *host == '\0' || !number)
      return failure(
          "kubernetes.api is empty, and so is KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT: "
          "outside a pod, set kubernetes.api = https://HOST:PORT");
    text = "https://" + format_host_port(host, *number);
  }
  TRY(url, parse_kubernetes_url(text));
  return KubernetesAccess{std::move(*url), config.credentials_dir};
}

KubernetesApi::KubernetesApi(asio::io_context& io, KubernetesAccess access)
    : io_(io), access_(std::move(access)), reader_(1, [] { name_thread("kubernetes"); }) {}

// ---------------------------------------------------------------- the files

Result<KubernetesApi::Credentials> KubernetesApi::read_credentials(const KubernetesAccess& access,
                                                                   const Credentials& before) {
  const TRY(token, read_credential(access.credentials_dir + "/token", "-._~+/="));
  const TRY(space, read_credential(access.credentials_dir + "/namespace", "-"));
  if (!access.url.tls) return Credentials{*token, *space, {}, nullptr};
  const std::string path = access.credentials_dir + "/ca.crt";
  const TRY(authorities, read_file(path, kCredentialFileMax));
  if (before.tls != nullptr && *authorities == before.authorities)
    return Credentials{*token, *space, *authorities, before.tls};
  const TRY(tls, make_client_context({"", path, "", ""}));
  return Credentials{*token, *space, *authorities, *tls};
}

void KubernetesApi::load() {
  if (std::exchange(is_loading_, true)) return;
  const auto report = [this, alive = std::weak_ptr<bool>(alive_)](Result<Credentials> result) {
    asio::post(io_, [this, alive, loaded = std::move(result)] {
      if (!alive.expired()) on_loaded(loaded);
    });
  };
  // The job reads only constant members, and reader_ ends before they do.
  if (!reader_.run([this, report, old = credentials_] { report(read_credentials(access_, old)); }))
    report(failure("no thread can be started to read '{}'", access_.credentials_dir));
}

// If no request waits, an error is not kept: the next request reads the files again.
void KubernetesApi::on_loaded(const Result<Credentials>& loaded) {
  is_loading_ = false;
  is_usable_ = loaded.has_value();
  if (loaded) {
    has_new_tls_ = has_new_tls_ || loaded->tls != credentials_.tls;
    credentials_ = *loaded;
    loaded_at_ = std::chrono::steady_clock::now();
  }
  if (std::exchange(load_timer_, nullptr) == nullptr) return;
  if (!loaded) return fail(KubernetesFault::credentials, loaded.error().text);
  transmit();
}

// ---------------------------------------------------------------- requests

void KubernetesApi::send(KubernetesRequest request, Milliseconds timeout, Done done) {
  request_ = std::move(request);
  timeout_ = timeout;
  done_ = std::move(done);
  resent_ = false;
  const bool is_old = std::chrono::steady_clock::now() - loaded_at_ >= access_.refresh_interval;
  if (!is_usable_ || is_old) load();
  if (is_usable_) return transmit();
  load_timer_ = std::make_shared<asio::steady_timer>(io_, timeout);
  load_timer_->async_wait([this, timer = std::weak_ptr(load_timer_)](const asio::error_code&) {
    if (timer.expired()) return;  // Cancelled, perhaps after this handler was queued.
    load_timer_ = nullptr;
    fail(KubernetesFault::credentials,
         fmt::format("the files in '{}' were not read in time", access_.credentials_dir));
  });
}

void KubernetesApi::disconnect() {
  load_timer_ = nullptr;
  http_.reset();
  done_ = nullptr;
}

void KubernetesApi::transmit() {
  if (std::exchange(has_new_tls_, false) || !http_)
    http_.emplace(io_, access_.url, credentials_.tls);
  http_->send(kubernetes_http_request(request_, credentials_.space), "Bearer " + credentials_.token,
              std::chrono::steady_clock::now() + timeout_,
              [this](const auto& reply) { on_reply(reply); });
}

void KubernetesApi::on_reply(const tl::expected<HttpResponse, HttpClient::Failure>& reply) {
  if (reply) return finish(parse_kubernetes_response(request_, credentials_.space, *reply));
  if (reply.error().stale_connection && !std::exchange(resent_, true)) return transmit();
  const std::string& reason = reply.error().reason;
  const std::string api = "the API at " + access_.url.text;
  if (reply.error().cause == Error::Cause::credentials)
    return fail(KubernetesFault::credentials, fmt::format("{}: {}", api, reason));
  fail(KubernetesFault::unreachable, fmt::format("{} does not respond ({})", api, reason));
}

void KubernetesApi::fail(KubernetesFault fault, const std::string& reason) {
  finish(kubernetes_failure(request_, credentials_.space, fault, reason));
}

void KubernetesApi::finish(KubernetesResponse response) {
  if (!response) {
    response.error().resent = resent_;
    const KubernetesFault fault = response.error().fault;
    if (fault == KubernetesFault::credentials || fault == KubernetesFault::unauthorized)
      is_usable_ = false;
  }
  std::exchange(done_, nullptr)(response);
}

}  // namespace tandemq
