// HttpClient: one address of etcd and the connection to it, TCP or TLS, which is kept for the
// next request. It sends a request, reads the answer and keeps the deadline, whatever the server or
// the resolver of names does meanwhile; it decides nothing and repeats nothing. Owned by
// EtcdWitness; one io_context, one thread.
#pragma once

#include "base/result.hpp"
#include "config/service_url.hpp"
#include "outbound/http_message.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>
#include <asio/ssl/context.hpp>

namespace tandemq {

class HttpClient {
 public:
  struct Failure {
    std::string reason;
    bool stale_connection = false;  // The connection was an old one that the server had given up.
  };
  using Done = std::function<void(tl::expected<HttpResponse, Failure>)>;

  // `tls` is null for http.
  HttpClient(asio::io_context& io, EtcdUrl url, std::shared_ptr<asio::ssl::context> tls);
  ~HttpClient();  // Closes, without a call of `done`.
  HttpClient(HttpClient&&) noexcept;
  HttpClient& operator=(HttpClient&&) = delete;

  // One at a time. `done` is called once, not within post().
  void post(const HttpRequest& request, const std::string& token,
            std::chrono::steady_clock::time_point deadline, Done done);
  [[nodiscard]] const EtcdUrl& url() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace tandemq
