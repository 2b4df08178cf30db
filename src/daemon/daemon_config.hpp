// Loads the configuration for tandemqd, with the checks that need more than src/config knows. The
// functions keep no state; any thread.
#pragma once

#include "config/files.hpp"
#include "config/finding.hpp"
#include "config/load.hpp"
#include "daemon/arguments.hpp"

#include <vector>

namespace tandemq {

// Returns the result of load_config(), and checks config.managed and the sources of the first users
// too. Unless there is an error, leaves out the warnings of config_warnings(), because the log may
// hold users and rules for which this node names no file. Blocks on the disk.
LoadedConfig load_daemon_config(const Arguments& arguments, const StoredNodeId& stored_id);

// Returns the warnings of check_config() for settings that are in effect, or are about to be.
std::vector<Finding> config_warnings(Config config, bool has_first_users);

}  // namespace tandemq
