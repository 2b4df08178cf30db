// Node: owns all parts of a running broker. It builds each part before the parts that refer to it,
// and destroys it after them. The core runs in the thread that calls run(). A promotion keeps the
// node and its State. Any other change of its role or its data ends the run, and main() builds a
// new node. Requests of operators reach the core through AdminService.
// Owned by main; the core thread, but for runner().
#pragma once

#include "admin/admin_service.hpp"
#include "base/result.hpp"
#include "config/config.hpp"
#include "core/archiver.hpp"
#include "core/clock.hpp"
#include "core/connection_log.hpp"
#include "core/data.hpp"
#include "core/disk_guard.hpp"
#include "core/log.hpp"
#include "core/memory_guard.hpp"
#include "core/primary.hpp"
#include "core/runner.hpp"
#include "core/scrubber.hpp"
#include "failover/role_history.hpp"
#include "net/mqtt_server.hpp"
#include "net/tls/certificates.hpp"
#include "node/config_service.hpp"
#include "node/problem_log.hpp"
#include "node/supervisor.hpp"
#include "pair/node_settings.hpp"
#include "pair/node_status.hpp"
#include "pair/pair_service.hpp"
#include "replication/node_file.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class Node {
 public:
  Node(Configuration& configuration, AdminSocket& admin_socket, Data data,
       failover::RoleCounts& counts, std::shared_ptr<spdlog::logger> log);
  ~Node();

  // Leads if it is alone, otherwise follows. The error is for the operator.
  Result<void> start();
  // Works until stop(), or SIGTERM or SIGINT; SIGHUP reloads. True: the node must be built again.
  bool run();
  // Says goodbye to the clients and ends run() when they are gone, or after a few seconds.
  void stop();

  // ---- For the ConfigService.
  // Applies a changed Configuration::in_force to all parts, and returns lines for the operator.
  // `primary` is null if this node does not lead.
  std::vector<std::string> apply_new_config(Primary* primary);
  [[nodiscard]] PairService* pair() const { return pair_.get(); }  // Null: no peer. Any thread.
  [[nodiscard]] AdminStreams& streams() { return admin_->streams(); }
  // Returns true during a switchover, when the log must not grow. Only for a primary.
  [[nodiscard]] bool switches_over() const { return feed_->switchover().is_under_way(); }

 private:
  // Gets a line for each change. The error says why nothing has changed.
  using Reloaded = ConfigService::Done<std::vector<std::string>>;

  // node_roles.cpp
  void make_pair();
  void make_admin(AdminSocket& admin_socket);
  Result<void> begin_role();
  void note_begin();
  Result<void> lead();
  Result<PairService::LeadPosition> begin_lone_term();
  void set_up_broker(BrokerContext& context);
  [[nodiscard]] std::function<Lsn()> archived() const;
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] CoreStats stats() const;

  // node_bridges.cpp
  std::vector<std::string> apply_bridge_file(Instant now);  // If it has changed; a line a change.
  void note_bridge_file_seen();
  void skip_bridge_file();                         // If this node has followed a primary.
  [[nodiscard]] bool bridge_file_differs() const;  // From the bridges in force.
  void start_bridges();                            // Those in force, and stops others.
  void reload_bridges(std::vector<std::string> lines, Reloaded reloaded);  // Ends a reload.

  void watch_clock();
  Result<void> write_state(const NodeState& state);
  void on_disk_low(bool low);
  void on_disk_stalled(bool stalled);
  void note_storage(Problems& problems, Instant now) const;
  // Runs all periodic checks now, and then twice a second until the node is destroyed.
  void run_periodic_checks();
  void check_as_primary(Primary& primary, std::uint64_t resident_bytes, Instant now);
  void check_as_standby();
  void log_memory_pressure(Pressure pressure, std::uint64_t resident_bytes) const;
  void take_sample(BrokerContext& context, std::uint64_t resident_bytes, Instant now);
  void note_served(const BrokerContext& context, Instant now);
  void wait_for_signal();
  void end_process(int signal);
  void reload_and_log();
  void reload(bool force, Reloaded reloaded);
  void wait_for_clients();
  void wait_for_disk();

  NodeSettings& settings_;
  const Config& config_;  // Of them.
  std::shared_ptr<spdlog::logger> log_;
  asio::io_context io_{kOneThread};  // The core's.
  Clock clock_;
  Data data_;
  NodeFile file_;
  failover::RoleHistory history_;
  failover::RoleCounts& role_counts_;
  Certificates& certificates_;
  const std::uint64_t incarnation_;
  std::unique_ptr<Primary> primary_;  // Null: this node follows.
  std::unique_ptr<Feed> feed_;
  ConnectionLog connection_log_;
  std::unique_ptr<Archiver> archiver_;  // Null: the log is not archived.
  Runner runner_;
  LoginMemory known_logins_;           // Until this node leads.
  std::unique_ptr<PairService> pair_;  // Null: there is no peer.
  std::optional<MqttServer> server_;
  std::optional<AdminService> admin_;
  DiskGuard disk_guard_;
  MemoryGuard memory_guard_;
  Scrubber scrubber_;
  ProblemLog problem_log_;
  Supervisor supervisor_;
  asio::signal_set signals_;
  asio::steady_timer check_timer_{io_};  // See run_periodic_checks().
  asio::steady_timer stop_timer_;
  Instant stop_at_ = Instant::never();  // When the clients are waited for no more.
  // What follows run(). A signal ends the process, even if a restart is requested too.
  enum class AfterRun : std::uint8_t { exit, restart, exit_by_signal };
  AfterRun after_run_ = AfterRun::exit;
  ConfigService config_service_;  // The last one: its thread uses what stands above.
};

}  // namespace tandemq
