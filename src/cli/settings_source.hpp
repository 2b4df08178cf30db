// settings_source: the settings of the node that a command is about: those in force in the broker
// that answers, or those of a configuration file. Called by main, its thread, which waits.
#pragma once

#include "cli/client.hpp"
#include "config/files.hpp"
#include "config/load.hpp"

#include <string>

namespace tandemq {

inline constexpr const char* kConfigFile = "/etc/tandemq/tandemq.conf";

// The settings as the broker has them; of those that may stand there several times only listener.
Result<LoadedConfig> ask_settings(const AdminClient& client);
// With all that is wrong with the file, and with the files that it names.
LoadedConfig read_settings(const std::string& path);
// Returns the settings, or fails with all findings if one of them is an error.
Result<Config> valid_config(LoadedConfig loaded);
// Does the same for settings that are about to be written, and also checks the files they name.
Result<Config> startable_config(LoadedConfig loaded);

}  // namespace tandemq
