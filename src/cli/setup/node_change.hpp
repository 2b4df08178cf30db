// node_change: applies a change of settings that need a restart to this machine of a pair, without
// an outage. For `vip`, `pair set` and `witness`. The new settings come from root's own files and
// arguments; answers of the broker only decide whether and when they are written.
// Called by main, its thread, which waits.
#pragma once

#include "base/result.hpp"
#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "cli/restart_command.hpp"
#include "cli/setup/pair_change.hpp"
#include "config/config.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// This machine before the change.
struct NodeBefore {
  NodeFiles files;
  Config config;  // From the files.
  std::vector<NetworkAddress> addresses;
  std::optional<Json> status;  // Empty: the broker is not running.
};

struct NodeChange {
  std::string result;  // Completes the sentence "Now ...".
  SettingValues settings;
  std::optional<std::string> keepalived_conf = std::nullopt;  // Empty: not concerned.
  // The files are written before a switchover, because keepalived needs them to move the address.
  bool before_switchover = false;
  std::function<Result<void>()> check = nullptr;  // Runs unless the change is in force already.
  BeforeRestart before_install = nullptr;         // Runs before the files are written.
  BeforeRestart before_restart = nullptr;         // Runs after the files were written.
  // Whether the other node has the change too. Null: the settings that the nodes compare show it.
  std::function<std::optional<bool>()> is_complete = nullptr;
};

using ChangePlanner = Result<NodeChange> (*)(const AdminClient&, const Request&, const NodeBefore&);

// Reads the arguments dry_run and alone. Returns the exit status.
int run_node_change(const AdminClient& client, const Request& request, ChangePlanner plan);

// Each plans its command for run_node_change(). plan_vip() plans `vip add` and `vip remove`.
Result<NodeChange> plan_set_address(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_set_network(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_set_gateway(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_witness_add(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_witness_remove(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_vip(const AdminClient& client, const Request& request,
                            const NodeBefore& before);

}  // namespace tandemq
