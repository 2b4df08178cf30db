// AdminServer: the commands of the table as HTTP on a unix socket, see command_calls.hpp. An error
// is {"error": "a sentence"}. Owned by AdminService. Handlers run on the server's own threads,
// several at a time.
#pragma once

#include "admin/commands/command_handlers.hpp"
#include "admin/http/admin_socket.hpp"
#include "base/result.hpp"

#include <memory>

namespace tandemq {

class CommandDispatcher;
class HttpLoop;

class AdminServer {
 public:
  AdminServer(AdminSocket& socket, CommandHandlers handlers, CallReport report = nullptr);
  ~AdminServer();
  AdminServer(const AdminServer&) = delete;
  AdminServer& operator=(const AdminServer&) = delete;

  Result<void> start();  // The error is for the operator.
  // Further commands wait at the socket for the next server.
  void stop_accepting();
  // Ends the streams and returns when no handler runs any more.
  void stop();

 private:
  AdminSocket& socket_;
  CommandHandlers handlers_;  // Until start(), as the next one.
  CallReport report_;
  std::unique_ptr<CommandDispatcher> calls_;
  std::unique_ptr<HttpLoop> loop_;  // Null while it does not run.
};

}  // namespace tandemq
