// ConsoleRequest: serves one request to the web console: the page and its files, the routes of a
// session (console_session.cpp), GET /v1/commands or, with a session or an API token, a command
// (command_dispatcher.hpp). An error is {"error": {"code": ..., "text": "message"}}. Created by
// HttpServer for each request; one worker thread.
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
// Fills in an error response in the console's format.
void refuse_console(httplib::Response& response, int status, const std::string& message);
// Returns the body of GET /v1/commands, which omits internal commands.
Json commands_json();

class ConsoleRequest {
 public:
  struct Parts {
    const ConsoleCallbacks& callbacks;
    CommandDispatcher& calls;
    ConsoleLimits& limits;
    bool has_tls;   // The server has a certificate, so the console requires TLS.
    bool is_local;  // The server listens on loopback.
  };

  ConsoleRequest(HttpConnection& connection, const Parts& parts)
      : connection_(connection), request_(connection.request()), parts_(parts) {}
  void serve();

 private:
  void route(httplib::Response& response);
  void serve_download(httplib::Response& response);
  void serve_file(httplib::Response& response);
  // Serves a request that needs a session or an API token.
  void serve_session(httplib::Response& response);
  void run_command(httplib::Response& response);

  // ---- console_session.cpp.
  // Sets `session_` from the Bearer token, the cookie or the proxy, or refuses and returns false.
  [[nodiscard]] bool authenticate(httplib::Response& response);
  [[nodiscard]] bool sign_on(httplib::Response& response);
  void audit_refusal(const ConsoleRefusal& refusal) const;
  void log_in(httplib::Response& response);
  void renew(httplib::Response& response);
  void log_out(httplib::Response& response);
  void change_password(httplib::Response& response);
  void show_session(httplib::Response& response) const;
  // Checks the password of the session's account, and returns a new session for it.
  [[nodiscard]] Result<ConsoleSession> confirm(const std::string& password) const;
  // Returns a call of the session's user, for the audit trail.
  [[nodiscard]] AdminCall own_call(const char* command) const;
  void set_cookie(httplib::Response& response) const;
  void delete_cookies(httplib::Response& response) const;

  HttpConnection& connection_;
  const IncomingRequest& request_;
  const Parts parts_;
  ConsoleSession session_;
  std::shared_ptr<void> admission_;  // See ConsoleLimits::admit().
};

}  // namespace tandemq
