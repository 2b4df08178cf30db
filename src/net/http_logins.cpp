#include "net/http_logins.hpp"

#include "base/ensure.hpp"
#include "outbound/client_tls.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace tandemq {

Result<std::unique_ptr<HttpLogins>> HttpLogins::make(const AuthConfig& config,
                                                     std::string cache_key, Callbacks callbacks) {
  auto url = parse_http_login_url(config.http_url);
  if (!url) return tl::unexpected(std::move(url.error()));
  std::shared_ptr<asio::ssl::context> tls;
  if (url->server.tls) {
    auto made = make_client_context({"auth.http_", config.http_ca, "", ""});
    if (!made)
      return failure("auth.http_ca = '{}' holds no certificates that can be read, PEM",
                     config.http_ca);
    tls = std::move(*made);
  }
  return std::unique_ptr<HttpLogins>(
      new HttpLogins(config, std::move(*url), tls, std::move(cache_key), std::move(callbacks)));
}

HttpLogins::HttpLogins(const AuthConfig& config, HttpLoginUrl url,
                       const std::shared_ptr<asio::ssl::context>& tls, std::string cache_key,
                       Callbacks callbacks)
    : config_(config),
      url_(std::move(url)),
      callbacks_(std::move(callbacks)),
      cache_(std::move(cache_key)) {
  endpoints_.reserve(kAtOnce);
  for (std::size_t i = 0; i < kAtOnce; ++i) {
    endpoints_.emplace_back(worker_.io(), url_.server, tls);
    free_.push_back(i);
  }
  worker_.start("logins");
}

void HttpLogins::check(LoginToCheck&& login) {
  ENSURE(login.second->remote() != nullptr, "other passwords are for the workers");
  auto job = std::make_shared<Job>();
  job->login = std::move(login);
  job->deadline = std::chrono::steady_clock::now() + config_.http_timeout;
  worker_.post([this, job] { take(job); });
}

void HttpLogins::take(const std::shared_ptr<Job>& job) {
  job->key = cache_.key_of(*job->login.second->remote());
  if (const CheckResult* known = cache_.find(job->key, callbacks_.now()))
    return callbacks_.answer({job->login.first, *known});
  ENSURE(!free_.empty(), "the core sends no more logins than can be asked about at once");
  job->endpoint = free_.back();
  free_.pop_back();
  ask(job);
}

void HttpLogins::ask(const std::shared_ptr<Job>& job) {
  const RemoteLogin& login = *job->login.second->remote();
  const HttpRequest request{url_.path, http_login_question(login)};
  endpoints_[job->endpoint].post(
      request, "", job->deadline,
      [this, job, &login](tl::expected<HttpAnswer, HttpClient::Failure> answer) {
        if (!answer && answer.error().was_kept && !std::exchange(job->again, true)) return ask(job);
        if (!answer) return conclude(*job, no_http_login_answer(answer.error().why));
        conclude(*job, parse_http_login_answer(login, answer->status, answer->body));
      });
}

void HttpLogins::conclude(const Job& job, CheckResult result) {
  if (!result.unavailable) failing_ = false;
  if (result.unavailable && !std::exchange(failing_, true)) callbacks_.warn(result.reason);
  cache_.put(job.key, result, callbacks_.now());
  free_.push_back(job.endpoint);
  callbacks_.answer({job.login.first, std::move(result)});
}

}  // namespace tandemq
