// commands: what each command of the table does on this node. A handler runs on a thread of the
// admin server: it posts a question to the core, waits for the answer, and makes it JSON. A change
// is answered when it is committed. Lists ask page by page, so the core is never held up.
#pragma once

#include "admin/handlers/admin_streams.hpp"
#include "admin/http/http_server.hpp"
#include "admin/http/server.hpp"
#include "admin/monitoring/metrics.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "core/runner.hpp"
#include "diagnostics/inspect.hpp"
#include "failover/role_event.hpp"
#include "recovery/backup.hpp"
#include "replication/comparison.hpp"

#include <deque>
#include <functional>
#include <future>
#include <string>
#include <vector>

namespace tandemq {

struct CommandCallbacks {
  Runner& runner;
  AdminStreams& streams;
  // Any thread; they ask ConfigService. `reload` returns a line for each change.
  std::function<Result<std::vector<std::string>>(bool force)> reload = nullptr;
  std::function<Result<std::vector<Json>>(const std::string& command, const Json& arguments)>
      configure = nullptr;
  // Any thread; they ask the core thread, whatever the role.
  std::function<Result<Json>()> replication = nullptr;
  std::function<Result<Json>(bool force)> promote = nullptr;
  std::function<Result<Json>()> demote = nullptr;
  std::function<Result<Json>(bool establish)> witness = nullptr;
  std::function<Result<Json>()> leave_witness = nullptr;
  std::function<Result<Json>()> switchover = nullptr;
  std::function<Result<Json>()> site_handover = nullptr;
  std::function<Result<Json>(const Json& arguments)> console = nullptr;
  std::function<Result<std::vector<Json>>()> findings = nullptr;
  std::function<Result<Json>(const Json& arguments)> take_findings = nullptr;
  std::function<Result<Json>(bool force)> fence = nullptr;  // Takes its time.
  std::function<Result<std::deque<failover::RoleEvent>>()> role_events = nullptr;
  std::function<Result<Result<void>>()> begin_comparison = nullptr;
  std::function<Result<Comparison>()> comparison = nullptr;
  std::function<Result<std::vector<Problem>>()> problems = nullptr;  // Of either role.
  std::function<Result<std::vector<Samples::Sample>>(Minutes period, std::size_t rows)> samples =
      nullptr;  // Of either role.
  std::function<Result<std::vector<BridgeReport>>()> bridges = nullptr;
  std::function<Result<std::vector<BridgeSettings>>()> bridge_settings = nullptr;  // In force.
  std::function<void()> bridges_set = nullptr;  // Core thread: new settings are committed.
  std::function<void(const std::string& name)> bridge_changed = nullptr;  // See Bridges.
  std::function<std::future<Result<Json>>()> try_bridges = nullptr;       // By the standby.
  std::function<HealthReport()> health = nullptr;
  std::function<Result<Config>()> config = nullptr;
  std::function<Result<std::vector<Json>>()> certificates = nullptr;
  std::function<std::string()> log_level = nullptr;                 // Any thread.
  std::function<void(const std::string&)> set_log_level = nullptr;  // Any thread.
  // Of the store; any thread.
  std::function<Json()> store_info = nullptr;
  std::function<Result<Backup>(const std::string& directory,
                               const std::function<void(const std::string&)>& progress)>
      create_backup = nullptr;   // Takes its time.
  const Store* store = nullptr;  // To read from; any thread.
  std::string data_dir{};
};

// Few enough for one page.
RowSource at_once(std::vector<Json> all);

// What the callbacks refer to outlives the handlers.
CommandHandlers make_command_handlers(const CommandCallbacks& callbacks);

// Their parts: one object each, and rows.
void add_record_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_list_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_role_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_live_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_store_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_explain_handler(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_transfer_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_acl_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_problem_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_bridge_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_vip_handler(const CommandCallbacks& callbacks, CommandHandlers& handlers);
void add_diverged_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers);

// Puts the messages in that are on disk only.
void read_missing(const CommandCallbacks& callbacks, std::vector<DeliveryReport>& deliveries);

}  // namespace tandemq
