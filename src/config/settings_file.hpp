// Reads a configuration file and the files that it includes. Blocks on the disk; any thread.
#pragma once

#include "config/settings.hpp"

#include <string>

namespace tandemq {

// Returns the settings, with a finding for an unreadable file. An empty path gives an empty list.
SettingList read_settings_file(const std::string& path);

}  // namespace tandemq
