// ConsoleVisit: one request of the web console, from a browser or a script, and its answer: the
// page and its files, POST /v1/login, GET /v1/commands, and, with a token, the commands of the
// table (command_calls.hpp). An error is {"error": {"code": ..., "text": "a sentence"}}. Lives as
// long as the request; one thread.
#pragma once

#include "admin/command_calls.hpp"
#include "admin/console_callbacks.hpp"
#include "admin/http_connection.hpp"

#include <optional>
#include <string>
#include <string_view>

#include <httplib.h>

namespace tandemq {

// Whether a request with this head is for the console.
bool is_for_console(std::string_view head);
// As the console says it.
void refuse_console(httplib::Response& response, int status, const std::string& why);
// The commands as GET /v1/commands shows them.
Json commands_json();

class ConsoleVisit : HttpEngine {
 public:
  struct Parts {
    const ConsoleCallbacks& callbacks;
    CommandCalls& calls;
    int listening;  // The socket of the server.
    bool has_tls;   // The server has, and wants it here.
  };

  ConsoleVisit(HttpConnection& connection, const Parts& parts);
  // `refusal` is the answer to everything if it is not empty.
  void serve(const std::string& refusal);

 private:
  // False: the body is needed.
  bool answer_without_body(const httplib::Request& request, httplib::Response& response);
  void answer_file(const httplib::Request& request, httplib::Response& response);
  void log_in(const httplib::Request& request, httplib::Response& response);
  void run_command(const httplib::Request& request, httplib::Response& response);

  HttpConnection& connection_;
  const Parts parts_;
  std::string address_;
  std::string refusal_;
  std::optional<ConsoleSession> session_;
};

}  // namespace tandemq
