// CommandDispatcher: carries out the commands of the table for a server: finds the command of a
// path, checks its arguments, calls its handler, and reports the call for the audit trail. POST
// /v1/clients/list has the arguments as a JSON object in the body; the answer is an object, or for
// rows a line of JSON each, as long as there are more or until the client goes away. 400: wrong
// arguments, 403: not for this caller, 404: no such command, 409: the command failed, 413: the body
// is too long, 503: too many streams.
// It knows no command by name: what they do comes in as handlers.
// Owned by a server; called on its threads, several at a time.
#pragma once

#include "admin/commands/admin_call.hpp"
#include "admin/commands/command.hpp"
#include "admin/commands/command_handlers.hpp"
#include "admin/http/http_connection.hpp"
#include "base/json.hpp"
#include "base/result.hpp"

#include <atomic>
#include <functional>
#include <string>

#include <httplib.h>

namespace tandemq {

void respond_json(httplib::Response& response, int status, const Json& body);

// What a caller may do. A null function allows everything.
struct CallerRights {
  std::size_t body_max = 0;                           // Bytes.
  std::function<Result<void>(const Command&)> check;  // Asked about a command that exists.
  std::function<bool()>
      is_still_valid;  // Asked every few seconds while a stream runs: false ends it.
};

class CommandDispatcher {
 public:
  struct Settings {
    int streams_max;                    // At once. The server has more threads than that.
    const std::atomic<bool>& stopping;  // Ends the streams.
    RefuseRequest refuse;
  };

  CommandDispatcher(CommandHandlers handlers, CallReport report_call, const Settings& settings);

  // Reads the body from the connection, which must be trusted. `call` names the caller.
  void respond(HttpConnection& connection, httplib::Response& response, AdminCall call,
               const CallerRights& rights);
  void report(AdminCall call) const;

 private:
  // The sentence of an error; empty: there was none.
  std::string execute(HttpConnection& connection, AdminCall& call, httplib::Response& response,
                      const CallerRights& rights);
  std::string start_rows(const RowsHandler& handler, const Json& arguments,
                         std::function<bool()> is_still_valid, httplib::Response& response);
  std::string refuse(httplib::Response& response, int status, const std::string& message) const;

  const CommandHandlers handlers_;
  const CallReport report_call_;
  const Settings settings_;
  std::atomic<int> streams_{0};
};

}  // namespace tandemq
