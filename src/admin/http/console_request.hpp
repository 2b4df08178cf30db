// ConsoleRequest: serves one request to the web console: the page and its files, the routes of a
// session, GET /v1/commands or, with a session or an API token, a command
// (command_dispatcher.hpp). An error is {"error": {"code": ..., "text": "message"}}. Created by
// HttpServer for each request; one worker thread.
#pragma once

#include "admin/http/command_dispatcher.hpp"
#include "admin/http/console_callbacks.hpp"
#include "admin/http/console_limits.hpp"
#include "admin/http/http_connection.hpp"

#include <memory>
#include <string>

namespace tandemq {

bool is_for_console(const IncomingRequest& request);
// Fills in an error response in the console's format.
void refuse_console(OutgoingResponse& response, int status, const std::string& message);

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
  void route(OutgoingResponse& response);
  void serve_download(OutgoingResponse& response);
  void serve_file(OutgoingResponse& response);
  // Serves a request that needs a session or an API token.
  void serve_session(OutgoingResponse& response);
  void run_command(OutgoingResponse& response);

  // ---- The routes of a session (login, session, renew, logout, password) and its cookie.
  // Sets `session_` from the Bearer token, the cookie or the proxy, or refuses and returns false.
  [[nodiscard]] bool authenticate(OutgoingResponse& response);
  [[nodiscard]] bool sign_on(OutgoingResponse& response);
  void audit_refusal(const ConsoleRefusal& refusal) const;
  void log_in(OutgoingResponse& response);
  void renew(OutgoingResponse& response);
  void log_out(OutgoingResponse& response);
  void change_password(OutgoingResponse& response);
  void show_session(OutgoingResponse& response) const;
  // Checks the password of the session's account, and returns a new session for it.
  [[nodiscard]] Result<ConsoleSession> confirm(const std::string& password) const;
  // Returns a call of the session's user, for the audit trail.
  [[nodiscard]] AdminCall own_call(const char* command) const;
  void set_cookie(OutgoingResponse& response) const;
  void delete_cookies(OutgoingResponse& response) const;

  HttpConnection& connection_;
  const IncomingRequest& request_;
  const Parts parts_;
  ConsoleSession session_;
  std::shared_ptr<void> admission_;  // See ConsoleLimits::admit().
};

}  // namespace tandemq
