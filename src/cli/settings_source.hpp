// Gets the settings of this node, either from the running broker or from a configuration file. The
// functions block the main thread.
#pragma once

#include "cli/client.hpp"
#include "config/files.hpp"
#include "config/load.hpp"

#include <string>

namespace tandemq {

// Returns the settings that the running broker uses. Keys that this tandemqctl does not know are
// skipped.
Result<LoadedConfig> ask_settings(const AdminClient& client);
// Loads a configuration file and checks the files that it names. The findings list all problems.
// node.id defaults to the host's name.
LoadedConfig read_settings(const std::string& path);
// Returns the settings, or fails with all findings if one of them is an error.
Result<Config> valid_config(LoadedConfig loaded);
// Validates settings that are about to be written, and the files that they name. Returns the
// settings, or fails with all findings if the broker would not start with them.
Result<Config> startable_config(LoadedConfig loaded);

}  // namespace tandemq
