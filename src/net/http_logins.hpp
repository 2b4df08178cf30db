// HttpLogins: asks auth.http_url about logins, on a thread of its own: a few at a time, each within
// auth.http_timeout_ms, an answer of 64 KB at the most. Without an answer a login is refused. The
// others wait in the core, see broker/clients/logins.hpp.
// Owned by MqttServer; core thread.
#pragma once

#include "access/http_login.hpp"
#include "base/result.hpp"
#include "broker/effects.hpp"
#include "broker/event.hpp"
#include "config/auth_config.hpp"
#include "config/service_url.hpp"
#include "os/worker_thread.hpp"
#include "outbound/http_client.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace tandemq {

class HttpLogins {
 public:
  static constexpr std::size_t kAtOnce = 16;  // Requests.

  struct Callbacks {
    std::function<void(PasswordChecked)> on_result;  // Called by any thread.
    std::function<Instant()> now;                    // The same.
    std::function<void(const std::string&)> warn;    // Once, until it has answered again.
  };

  // The error names the key.
  static Result<std::unique_ptr<HttpLogins>> make(const AuthConfig& config, std::string cache_key,
                                                  Callbacks callbacks);
  ~HttpLogins() { worker_.stop(); }  // Drops the pending logins.

  // About a RemoteLogin; kAtOnce at the most may lack their response.
  void check(LoginToCheck&& login);

 private:
  struct Job {
    LoginToCheck login;
    std::string key;
    std::chrono::steady_clock::time_point deadline;
    bool retried = false;  // The first connection was one that the server had given up.
    std::size_t client = 0;
  };

  HttpLogins(const AuthConfig& config, HttpLoginUrl url,
             const std::shared_ptr<asio::ssl::context>& tls, std::string cache_key,
             Callbacks callbacks);
  void start(const std::shared_ptr<Job>& job);
  void send_request(const std::shared_ptr<Job>& job);
  void finish(const Job& job, CheckResult result);

  const AuthConfig config_;
  const HttpLoginUrl url_;
  const Callbacks callbacks_;
  WorkerThread worker_;
  // The thread's own.
  HttpLoginCache cache_;
  std::vector<HttpClient> clients_;
  std::vector<std::size_t> free_;  // Of them.
  bool failing_ = false;
};

}  // namespace tandemq
