// settings_file: reads the settings of a configuration file and of the files that it includes.
#pragma once

#include "config/settings.hpp"

#include <string>

namespace tandemq {

// A file that cannot be read is among the findings. An empty path: there is no file.
SettingList read_settings_file(const std::string& path);

}  // namespace tandemq
