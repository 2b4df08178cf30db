#include "server/net/http_logins.hpp"

#include "base/ensure.hpp"
#include "outbound/client_tls.hpp"

#include <utility>

namespace tandemq {

Result<std::unique_ptr<HttpLogins>> HttpLogins::make(const AuthConfig& config,
                                                     std::string cache_key, Callbacks callbacks) {
  TRY(url, parse_http_login_url(config.http_url));
  std::shared_ptr<asio::ssl::context> tls;
  if (url->tls) {
    auto made = make_client_context({"auth.http_", config.http_ca, "", ""});
    if (!made)
      return failure("auth.http_ca = '{}' contains no readable PEM certificates", config.http_ca);
    tls = std::move(*made);
  }
  return std::unique_ptr<HttpLogins>(
      new HttpLogins(config, std::move(*url), tls, std::move(cache_key), std::move(callbacks)));
}

HttpLogins::HttpLogins(const AuthConfig& config, ServiceUrl url,
                       const std::shared_ptr<asio::ssl::context>& tls, std::string cache_key,
                       Callbacks callbacks)
    : config_(config),
      url_(std::move(url)),
      callbacks_(std::move(callbacks)),
      cache_(std::move(cache_key)) {
  clients_.reserve(kAtOnce);
  for (std::size_t i = 0; i < kAtOnce; ++i) {
    clients_.emplace_back(worker_.io(), url_, tls);
    free_.push_back(i);
  }
  worker_.start("logins");
}

void HttpLogins::check(LoginToCheck&& login) {
  ENSURE(login.second->remote() != nullptr, "other passwords are for the workers");
  auto job = std::make_shared<Job>();
  job->login = std::move(login);
  job->deadline = std::chrono::steady_clock::now() + config_.http_timeout;
  worker_.post([this, job] { start(job); });
}

void HttpLogins::start(const std::shared_ptr<Job>& job) {
  job->key = cache_.key_of(*job->login.second->remote());
  if (const CheckResult* cached = cache_.find(job->key, callbacks_.now()))
    return callbacks_.on_result({job->login.first, *cached});
  ENSURE(!free_.empty(), "the core sends no more logins than can be asked about at once");
  job->client = free_.back();
  free_.pop_back();
  send_request(job);
}

void HttpLogins::send_request(const std::shared_ptr<Job>& job) {
  const RemoteLogin& login = *job->login.second->remote();
  const HttpRequest request{url_.path, http_login_request(login)};
  clients_[job->client].send(
      request, "", job->deadline,
      [this, job, &login](tl::expected<HttpResponse, HttpClient::Failure> response) {
        if (!response && response.error().stale_connection && !std::exchange(job->retried, true))
          return send_request(job);
        if (!response) return finish(*job, http_login_unavailable(response.error().reason));
        finish(*job, parse_http_login_response(login, response->status, response->body,
                                               config_.http_status_only));
      });
}

void HttpLogins::finish(const Job& job, CheckResult result) {
  if (!result.unavailable) failing_ = false;
  if (result.unavailable && !std::exchange(failing_, true)) callbacks_.warn(result.reason);
  cache_.put(job.key, result, callbacks_.now());
  free_.push_back(job.client);
  callbacks_.on_result({job.login.first, std::move(result)});
}

}  // namespace tandemq
