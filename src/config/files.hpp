// files: reads the configuration file, and asks whether the files that a configuration names can be
// read.
#pragma once

#include "base/result.hpp"
#include "config/finding.hpp"
#include "config/load.hpp"
#include "config/pushed_settings.hpp"
#include "config/settings.hpp"
#include "config/text_files.hpp"

#include <string>
#include <vector>

namespace tandemq {

// The name of the host up to its first dot, as a node.id.
std::string node_id_of_host();

// Where data.dir holds what `tandemqctl pair push` has copied to this node.
inline constexpr const char* kPushedFolder = "shared/now";

// The whole way, at start and again on SIGHUP. An empty path: there is no file. `pushed`: a folder
// of data.dir, see pushed_settings; empty: only what the administrator of this node has set.
// Root reads that directory as the owner of data.dir.
LoadedConfig load_config(const std::string& path, const SettingList& command_line,
                         const std::string& pushed = kPushedFolder);
// What that folder has of kPushedSettings and kPushedReplaced; nothing if it does not exist.
Result<PushedFiles> read_pushed(const std::string& folder);

// Root opens the files as the owner of data.dir, since pushed settings may name any file.
std::vector<Finding> check_files(const Config& config);

}  // namespace tandemq
