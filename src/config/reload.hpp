// Compares the running configuration with a new one, and merges the settings that can change
// without a restart. Pure functions; any thread.
#pragma once

#include "config/config.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct ReloadChange {
  std::string key;
  std::string running;
  std::string wanted;
  bool live = false;  // Whether the change takes effect without a restart.
};

// Returns one change for each setting whose value differs.
std::vector<ReloadChange> compare(const Config& running, const Config& wanted);

// Returns `running` with the values of `wanted` for all settings that need no restart.
Config merged(Config running, const Config& wanted);

// Returns a line for the log and tandemqctl, such as "log.level: 'info' to 'debug', in force".
std::string describe_change(const ReloadChange& change);

}  // namespace tandemq
