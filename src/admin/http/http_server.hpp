// HttpServer: what a node answers over HTTP, with or without TLS. For machines: /metrics for
// Prometheus, /health/live, /health/ready and /health/primary for load balancers and keepalived,
// /status; one request a connection (http_loop.hpp). If a token is set (RFC 6750), requests
// without it get 401, except for /health, which load balancers use. For people: the web
// console (console_visit.hpp), in a queue of its own, so that machines never wait for a browser. It
// knows nothing of brokers: the answers come in as callbacks. Owned by AdminService. They are
// called on the server's own threads, several at a time.
#pragma once

#include "admin/commands/command_handlers.hpp"
#include "admin/http/console_callbacks.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <openssl/types.h>

namespace tandemq {

// What a load balancer wants to know; without `live` neither of the others.
struct HealthReport {
  bool live = false;     // The process does its work.
  bool ready = false;    // It serves, or could take over at once.
  bool primary = false;  // It serves.
  std::string role;      // primary | standby | unknown
  std::string reason;    // A sentence.
};

Json to_json(const HealthReport& health);

struct HttpConfig {
  std::string address;             // HOST:PORT
  Milliseconds timeout = 10s;      // For a request, from the connect to its end.
  std::string token{};             // Empty: none is needed.
  std::shared_ptr<SSL_CTX> tls{};  // Null: without TLS.
};

class HttpServer {
 public:
  struct Callbacks {
    std::function<std::string()> metrics;
    std::function<Result<Json>()> status;
    std::function<HealthReport()> health;
    ConsoleCallbacks console{};
    CommandHandlers commands{};
    CallReport report{};  // Of what the console has done.
    // Reports connections that were closed to make room, see HttpLoop. May be null.
    std::function<void(const std::string& network, std::uint64_t count)> report_evicted{};
  };

  explicit HttpServer(HttpConfig config);
  ~HttpServer();  // As stop().
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Takes the address; connections wait for start(). The error says which key to change.
  Result<void> open();
  void start(Callbacks callbacks);
  // For connections that come from now on; the server has TLS. Any thread.
  void set_tls(std::shared_ptr<SSL_CTX> tls);
  // Returns when no port is called any more.
  void stop();

  [[nodiscard]] std::uint16_t port() const;  // Where it listens; 0 before open().

 private:
  struct Http;

  HttpConfig config_;
  std::unique_ptr<Http> http_;  // Null while it is not open.
};

}  // namespace tandemq
