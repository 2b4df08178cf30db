// files: reads the configuration file, and asks whether the files that a configuration names can be
// read.
#pragma once

#include "config/finding.hpp"
#include "config/load.hpp"
#include "config/settings.hpp"
#include "config/text_files.hpp"

#include <string>
#include <vector>

namespace tandemq {

// The name of the host up to its first dot, as a node.id.
std::string node_id_of_host();

// The whole way, at start and again on SIGHUP. An empty path: there is no file.
LoadedConfig load_config(const std::string& path, const SettingList& command_line);

// Root opens the files as the owner of data.dir, as the daemon does.
std::vector<Finding> check_files(const Config& config);

}  // namespace tandemq
