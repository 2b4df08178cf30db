// ConsoleRequest: one request of the web console, from a browser or a script, and its answer: the
// page and its files, POST /v1/login, GET /v1/commands, and, with a token, the commands of the
// table (command_calls.hpp). An error is {"error": {"code": ..., "text": "a sentence"}}. Lives as
// long as the request; one thread.
#pragma once

#include "admin/http/command_dispatcher.hpp"
#include "admin/http/console_callbacks.hpp"
#include "admin/http/console_limits.hpp"
#include "admin/http/http_connection.hpp"

#include <memory>
#include <string>

#include <httplib.h>

namespace tandemq {

bool is_for_console(const IncomingRequest& request);
// As the console says it.
void refuse_console(httplib::Response& response, int status, const std::string& message);
// The commands as GET /v1/commands shows them.
Json commands_json();

class ConsoleRequest {
 public:
  struct Parts {
    const ConsoleCallbacks& callbacks;
    CommandDispatcher& calls;
    ConsoleLimits& limits;
    bool has_tls;   // The server has, and wants it here.
    bool is_local;  // The server listens on loopback.
  };

  ConsoleRequest(HttpConnection& connection, const Parts& parts)
      : connection_(connection), request_(connection.request()), parts_(parts) {}
  void serve();

 private:
  void route(httplib::Response& response);
  void serve_file(httplib::Response& response);
  void log_in(httplib::Response& response);
  void run_command(httplib::Response& response);

  HttpConnection& connection_;
  const IncomingRequest& request_;
  const Parts parts_;
  ConsoleSession session_;
  std::shared_ptr<void> admission_;  // See ConsoleLimits::admit().
};

}  // namespace tandemq
