// Changes settings that need a restart on this node of a pair, without an outage. Used by `vip`,
// `pair set` and `witness`. The new settings come from root's own files and arguments; the broker's
// responses decide only whether and when they are written. The functions block the main thread.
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
  Config config;  // The settings in those files.
  std::vector<NetworkAddress> addresses;
  std::optional<Json> status;  // Nullopt if the broker is not running.
};

struct NodeChange {
  std::string result;  // The text that follows "Now " in the final message.
  SettingValues settings;
  std::optional<std::string> keepalived_conf = std::nullopt;  // Nullopt if it is unchanged.
  // Whether to write the files before a switchover, because keepalived needs them to move the
  // address.
  bool before_switchover = false;
  std::function<Result<void>()> check = nullptr;  // Runs unless the change is in force already.
  BeforeRestart before_install = nullptr;         // Runs before the files are written.
  BeforeRestart before_restart = nullptr;         // Runs after the files were written.
  // Returns whether the other node has the change too, or nullopt if that is unknown. If the
  // function is null, peer.different_settings decides.
  std::function<std::optional<bool>()> is_complete = nullptr;
};

using ChangePlanner = Result<NodeChange> (*)(const AdminClient&, const Request&, const NodeBefore&);

// Calls `plan`, writes the changed settings to this node's files, restarts the broker, and returns
// a message. Needs root. --dry-run only checks; --alone allows a primary without its standby.
Result<std::string> change_node(const AdminClient& client, const Request& request,
                                ChangePlanner plan);

// Returns the change of a node's address, the replication network or failover.gateway.
Result<NodeChange> plan_pair_set(const AdminClient&, const Request&, const NodeBefore&);
// Returns the change that configures a witness.
Result<NodeChange> plan_witness_add(const AdminClient&, const Request&, const NodeBefore&);
// Returns the change that removes the witness.
Result<NodeChange> plan_witness_remove(const AdminClient&, const Request&, const NodeBefore&);
// Returns the change that adds or removes a virtual IP, for `vip add` and `vip delete`.
Result<NodeChange> plan_vip(const AdminClient& client, const Request& request,
                            const NodeBefore& before);

}  // namespace tandemq
