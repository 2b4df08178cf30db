// src/admin/http holds the node's two HTTP servers: AdminServer on the unix socket, and HttpServer
// on admin.http. Both run on HttpLoop, which reads requests itself within a memory budget, so that
// an unauthenticated client cannot tie up a thread. They know nothing of the broker: all content
// comes from callbacks.
//
// HttpServer: serves /metrics, /status and /health/{live,ready,primary}, with or without TLS, one
// request per connection. If a token is set (RFC 6750), all but /health require it. Without
// one, only /health is served beyond loopback. The web console (console_request.hpp) has its own
// queue, so monitoring never waits for a browser. Owned by AdminService. The callbacks run
// concurrently on the server's threads.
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

// The result of a health check. `ready` and `primary` count only if `live` is set.
struct HealthReport {
  bool live = false;     // The core thread responds.
  bool ready = false;    // The node serves clients, or could take over at once.
  bool primary = false;  // The node serves clients.
  std::string role;      // primary | standby | unknown
  std::string reason;    // An explanation for the operator.
};

Json to_json(const HealthReport& health);

struct HttpConfig {
  std::string address;             // HOST:PORT
  Milliseconds timeout = 10s;      // The client's time to send its request.
  std::string token{};             // Empty if there is no token.
  std::shared_ptr<SSL_CTX> tls{};  // Null for plain HTTP.
};

class HttpServer {
 public:
  struct Callbacks {
    std::function<std::string()> metrics;
    std::function<Result<Json>()> status;
    std::function<HealthReport()> health;
    ConsoleCallbacks console{};
    CommandHandlers commands{};
    CallReport report{};  // Receives the console's calls, for the audit trail.
    // Reports connections that were closed to make room, see HttpLoop. May be null.
    std::function<void(const std::string& network, std::uint64_t count)> report_evicted{};
  };

  explicit HttpServer(HttpConfig config);
  ~HttpServer();  // Calls stop().
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Binds the address. Connections wait until start(). The error names the setting to change.
  Result<void> open();
  void start(Callbacks callbacks);
  // Replaces the certificate for new connections. Any thread, after open().
  void set_tls(std::shared_ptr<SSL_CTX> tls);
  // Closes the server, and returns when no callback is running.
  void stop();

  // Returns the TCP port on which the server listens, or 0 before open().
  [[nodiscard]] std::uint16_t port() const;

 private:
  struct Http;

  HttpConfig config_;
  std::unique_ptr<Http> http_;  // Null unless the server is open.
};

}  // namespace tandemq
