// src/admin is how operators and monitoring reach a node: the admin socket of tandemqctl, the HTTP
// server with the web console, and the audit trail. One table (commands/) describes each command
// for the servers (http/), tandemqctl and the console, so they cannot disagree. Requests run on
// their own threads, and their handlers (handlers/) make only short calls to the core thread, so a
// slow caller never delays a message. monitoring/ formats metrics, health and audit lines.
//
// AdminService: owns and connects these parts. Owned by Node; core thread.
#pragma once

#include "admin/console_service.hpp"
#include "admin/diverged_service.hpp"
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

  // Opens the audit trail and the HTTP port. The error is for the operator.
  Result<void> open();
  // Starts the servers. Commands are answered once the core thread runs.
  Result<void> start();
  // Stops or resumes accepting on the admin socket. Meanwhile new commands wait, if necessary for
  // the next Node of this process.
  void set_accepting(bool accepts);
  [[nodiscard]] AuditLog& audit() { return audit_log_; }
  [[nodiscard]] const AuditLog& audit() const { return audit_log_; }
  [[nodiscard]] ConsoleService& console() { return console_; }
  [[nodiscard]] DivergedService& diverged() { return diverged_; }
  [[nodiscard]] AdminStreams& streams() { return *streams_; }
  void set_certificate();  // Passes a reloaded certificate to the HTTP server.

 private:
  Result<void> open_http();
  void start_http(const CommandHandlers& handlers, const CallReport& report);
  // Records for `tandemqctl problems` that clients from `network` have caused `count` problems of
  // this kind on admin.http. Any thread.
  void report_problem(ProblemKind kind, const std::string& network, std::uint64_t count,
                      const std::string& cause = {});
  // Adds the current values to `stats`, and returns the body of /metrics. Any thread but the
  // core's.
  std::string metrics(NodeStats stats);

  const AdminParts parts_;
  AdminSocket& socket_;
  const Config& config_;
  AuditLog audit_log_;
  std::string sso_secret_;  // The content of admin.sso_secret_file; constant after open().
  ConsoleService console_;
  std::unique_ptr<AdminStreams> streams_;
  std::optional<AdminContext> context_;        // Empty before start().
  DivergedService diverged_;                   // Its thread calls handlers.
  std::unique_ptr<AdminServer> admin_server_;  // Null without admin.socket.
  std::unique_ptr<HttpServer> http_server_;    // Null without admin.http.
};

}  // namespace tandemq
