// AdminServer: serves the commands as HTTP on a unix socket; see command_dispatcher.hpp. An error
// is {"error": "message"}. Owned by AdminService. The handlers run concurrently on its own threads.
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

  // Listens on the admin socket and starts serving. Call it once. The error is for the operator.
  Result<void> start();
  // Stops or resumes accepting connections. Meanwhile new ones wait in the listen queue, where the
  // next AdminServer finds them.
  void set_accepting(bool accepts);
  // Ends the streams and returns when no handler runs any more.
  void stop();

 private:
  AdminSocket& socket_;
  CommandHandlers handlers_;  // This and report_ are moved away by start().
  CallReport report_;
  std::unique_ptr<CommandDispatcher> calls_;
  std::unique_ptr<HttpLoop> loop_;  // Null unless the server is running.
};

}  // namespace tandemq
