// Translates settings between their current names and the old ones in renames.hpp. Operators see
// the current names. The log and the other node get the old ones, which every version reads.
// Pure functions; any thread.
#pragma once

#include "config/settings.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Both functions return a setting unchanged if no row of the table applies to it.
Setting with_new_names(Setting setting);
Setting with_old_names(Setting setting);
// Returns "KEY = VALUE" and a line feed, for a machine that may run an earlier version.
std::string line_with_old_names(std::string_view key, const std::string& value);

// Returns a warning that gives the current spelling, or "" if the setting has no old name in it.
std::string old_name_warning(const Setting& setting);

// Returns a current key, followed by the old keys that were merged into it. Each is a separate item
// in the log, and is overridden separately by a later file, a variable or an option.
std::vector<std::string> merged_keys(std::string_view key);

}  // namespace tandemq
