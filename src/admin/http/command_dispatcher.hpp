// CommandDispatcher: finds the command for a path, checks its arguments, calls its handler, and
// reports the call for the audit trail. POST /v1/clients/list has the arguments as a JSON object in
// its body. The response is one object, or one JSON line per row until the rows end or the client
// disconnects. Errors: 400 invalid arguments, 401 session ended, 403 forbidden, 404 unknown
// command, 409 command failed, 413 body too long, 500 exception, 503 too many streams. Owned by a
// server, and called concurrently on its threads.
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
#include <string_view>

namespace tandemq {

// Returns the command of a path, such as "clients list" for "/v1/clients/list", or null.
const Command* command_at(const std::string& path);
void respond_json(OutgoingResponse& response, int status, const Json& body);

// The permissions of a caller, apart from the role in its AdminCall. A null function allows all.
struct CallerRights {
  std::size_t body_max = 0;  // Bytes.
  // Checks the caller's password for Command::asks_password.
  std::function<Result<void>(const std::string& password)> confirm;
  // Polled every few seconds during a stream, which ends if it returns false.
  std::function<bool()> is_still_valid;
};

class CommandDispatcher {
 public:
  struct Settings {
    int streams_max;  // Concurrent streams. Must be fewer than the server's threads.
    const std::atomic<bool>& stopping;  // Ends the streams.
    RefuseRequest refuse;
  };

  CommandDispatcher(CommandHandlers handlers, CallReport report_call, const Settings& settings);

  // Reads the body, executes the command, and fills in `response`. The connection must be trusted.
  // `call` identifies the caller.
  void respond(HttpConnection& connection, OutgoingResponse& response, AdminCall call,
               const CallerRights& rights);
  // Serves POST /v1/streams, which runs several live commands in one response (merged_rows.hpp).
  // Each command is checked and reported as if it had a request of its own.
  void respond_merged(HttpConnection& connection, OutgoingResponse& response,
                      const AdminCall& caller, const CallerRights& rights);
  // Makes `response` stream the file of this ticket to the caller at `address`, reports that, and
  // returns true. Returns false if there is no such file. The connection must be trusted before the
  // response is written.
  bool start_download(std::string_view ticket, const std::string& address,
                      OutgoingResponse& response) const;
  // Passes the call to the audit trail, if there is one.
  void report(AdminCall call) const;

 private:
  // Checks the request's command, rights and arguments, runs or forwards it, and fills in `call`
  // and `response`. Returns the reason for the audit trail, or "" on success.
  std::string execute(HttpConnection& connection, AdminCall& call, OutgoingResponse& response,
                      const CallerRights& rights);
  // Checks, starts and reports the command of one entry of respond_merged().
  Result<RowSource> open_live(const Json& entry, AdminCall call) const;
  // Calls `handler`, and makes `response` stream its rows. Returns "" on success, or the error
  // message if the handler fails or too many streams are open. If the session ends first, a list
  // ends with an error row, so that it cannot be taken for complete.
  std::string start_rows(const RowsHandler& handler, const Json& arguments, Command::Response kind,
                         std::function<bool()> is_still_valid, OutgoingResponse& response);
  // Makes `response` an error with this HTTP status, and returns `message`.
  std::string refuse(OutgoingResponse& response, int status, const std::string& message) const;
  // Makes `response` the error of a command that has failed, and returns the error's text.
  std::string fail_command(OutgoingResponse& response, const Error& error) const;

  const CommandHandlers handlers_;
  const CallReport report_call_;
  const Settings settings_;
  std::atomic<int> streams_{0};
};

}  // namespace tandemq
