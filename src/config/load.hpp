// Builds a Config from parsed settings. The command line overrides the environment, which overrides
// the file and the defaults. A later included file overrides an earlier one, but the values of
// repeatable keys such as `listener` accumulate. Pure; any thread. files.hpp reads the file.
#pragma once

#include "config/config.hpp"
#include "config/finding.hpp"
#include "config/settings.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

struct LoadedConfig {
  Config config;                         // Invalid if any finding is an error.
  std::vector<Finding> findings;         // The findings from parsing and from check_config().
  std::vector<std::string> old_names{};  // The warnings about old names, which a reload repeats.
};

// Returns the size in bytes of the disk that holds a data.dir, or UINT64_MAX if it is not known.
using DiskSize = std::function<std::uint64_t(const std::string& data_dir)>;

// Builds a Config from the defaults, the file's settings, the environment and the command line, in
// that order, and validates it. Collects errors instead of stopping at the first. With `disk_size`,
// the disk limits that are not set are reduced to fit a small disk.
LoadedConfig make_config(const SettingList& file, const SettingList& command_line,
                         const SettingList& environment = {}, const DiskSize& disk_size = {});

}  // namespace tandemq
