// AdminService: how operators and monitoring reach a node: the admin socket of tandemqctl, the
// HTTP server, the audit trail. Their threads ask the core thread, and wait for its answer.
// Owned by node; core thread.
#pragma once

#include "admin/console_service.hpp"
#include "admin/handlers/admin_streams.hpp"
#include "admin/handlers/handlers.hpp"
#include "admin/http/http_server.hpp"
#include "admin/http/server.hpp"
#include "admin/monitoring/audit_log.hpp"
#include "admin/monitoring/metrics.hpp"
#include "base/result.hpp"
#include "bridge/bridge_link.hpp"
#include "config/config.hpp"
#include "core/archiver.hpp"
#include "core/clock.hpp"
#include "core/data.hpp"
#include "core/log.hpp"
#include "core/runner.hpp"
#include "failover/role_history.hpp"
#include "net/tls/certificates.hpp"
#include "pair/node_status.hpp"
#include "pair/pair_service.hpp"
#include "replication/feed.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

class AdminService {
 public:
  struct Parts {
    asio::io_context& io;  // The core's.
    const Clock& clock;
    const Config& config;
    const Certificates& certificates;
    AdminSocket& admin_socket;
    Data& data;
    const Archiver* archiver = nullptr;  // Null: the log is not archived.
    const failover::RoleHistory& history;
    Runner& runner;
    PairService* pair = nullptr;  // Null: there is no peer.
    std::shared_ptr<spdlog::logger> log;
  };
  struct Callbacks {  // Called by the core thread.
    std::function<NodeStatus()> status;
    std::function<CoreStats()> stats;
    std::function<bool()> stops;
    template <class Value>
    using Done = std::function<void(Result<Value>)>;
    std::function<void(bool force, Done<std::vector<std::string>>)> reload;
    std::function<void(std::string command, Json arguments, Done<std::vector<Json>>)> configure;
    std::function<std::vector<Json>()> certificates;
    std::function<Feed&()> feed;                                  // Only of a node that leads.
    std::function<Result<std::vector<BridgeStatus>>()> bridges;   // Any thread.
    std::function<void()> bridges_set;                            // New settings are committed.
    std::function<void(const std::string& name)> bridge_changed;  // Any thread.
  };

  AdminService(Parts parts, Callbacks callbacks);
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
  // admin_service_callbacks.cpp
  void add_callbacks(CommandCallbacks& callbacks);
  void add_pair_callbacks(CommandCallbacks& callbacks);
  void add_store_callbacks(CommandCallbacks& callbacks);
  void add_reload_callbacks(CommandCallbacks& callbacks);

  Result<void> open_http();
  void start_http(const CommandHandlers& handlers, const CallReport& report);
  // Counts a problem of an address at admin.http. Any thread.
  void report_problem(ProblemKind kind, const std::string& network, std::uint64_t count);
  // Any thread. `directory`: data.dir.
  std::string metrics(NodeStats stats, const std::string& directory);
  HealthReport health();                        // Any thread.
  Result<std::vector<BridgeReport>> bridges();  // Any thread.

  const Parts parts_;
  const Callbacks callbacks_;
  const Config& config_;
  AuditLog audit_log_;
  ConsoleService console_;
  std::unique_ptr<AdminStreams> streams_;
  std::unique_ptr<AdminServer> admin_server_;  // Null: no admin.socket.
  std::unique_ptr<HttpServer> http_server_;    // Null: no admin.http.
};

}  // namespace tandemq
