// AdminService: how operators and monitoring reach a node: the admin socket of tandemqctl, the HTTP
// server with the web console, and the audit trail. One table (commands/) describes each command
// for the servers (http/), tandemqctl and the console, so they cannot disagree. Requests run on
// threads of their own, so a slow caller never delays a message: their handlers (handlers/) ask the
// core thread short questions. Owned by Node; core thread.
#pragma once

#include "admin/console_service.hpp"
#include "admin/handlers/admin_streams.hpp"
#include "admin/handlers/context.hpp"
#include "admin/http/admin_server.hpp"
#include "admin/http/http_server.hpp"
#include "admin/monitoring/audit_log.hpp"
#include "admin/monitoring/metrics.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace tandemq {

class AdminService {
 public:
  AdminService(AdminParts parts, AdminSocket& socket);
  ~AdminService();
  AdminService(const AdminService&) = delete;
  AdminService& operator=(const AdminService&) = delete;

  // The audit trail and the port of the HTTP server. The error is for the operator.
  Result<void> open();
  // From now on requests are answered, as soon as the core thread runs.
  Result<void> start();
  void stop_accepting();  // Further commands wait for the next node of this process.
  [[nodiscard]] AuditLog& audit() { return audit_log_; }
  [[nodiscard]] ConsoleService& console() { return console_; }
  [[nodiscard]] AdminStreams& streams() { return *streams_; }
  void set_certificate();  // It has been read again.

 private:
  Result<void> open_http();
  void start_http(const CommandHandlers& handlers, const CallReport& report);
  // Counts a problem of an address at admin.http. Any thread.
  void report_problem(ProblemKind kind, const std::string& network, std::uint64_t count);
  std::string metrics(NodeStats stats);  // Any thread.

  const AdminParts parts_;
  AdminSocket& socket_;
  const Config& config_;
  AuditLog audit_log_;
  ConsoleService console_;
  std::unique_ptr<AdminStreams> streams_;
  std::optional<AdminContext> context_;        // Empty before start().
  std::unique_ptr<AdminServer> admin_server_;  // Null: no admin.socket.
  std::unique_ptr<HttpServer> http_server_;    // Null: no admin.http.
};

}  // namespace tandemq
