// Loads the configuration from disk, and checks the files that it names. These functions block on
// the disk and keep no state.
#pragma once

#include "config/finding.hpp"
#include "config/load.hpp"
#include "config/settings.hpp"
#include "config/text_files.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Returns the host name up to its first dot, converted to a valid node.id.
std::string node_id_of_host();

// Reads the file, applies the command line, and validates the result. An empty path means that
// there is no file.
LoadedConfig load_config(const std::string& path, const SettingList& command_line);

// Returns findings for named files that are unreadable or invalid, and for secrets that other users
// can read. Root opens the files as the owner of data.dir, as the daemon does.
std::vector<Finding> check_files(const Config& config);

}  // namespace tandemq
