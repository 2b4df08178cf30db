// Reads a configuration file with the files that it includes, and the environment of this process.
// Blocks on the disk; any thread.
#pragma once

#include "config/settings.hpp"

#include <string>

namespace tandemq {

// Returns the settings, with a finding for an unreadable file. An empty path gives an empty list.
SettingList read_settings_file(const std::string& path);
// Returns the settings in the environment variables; see options/environment.hpp.
SettingList read_environment();

}  // namespace tandemq
