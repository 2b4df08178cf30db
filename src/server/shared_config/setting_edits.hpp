// setting_edits: decides which settings a command may change, and turns a new value into an edit.
// These are only the settings in the log, none of which names a file or runs a program. The edit
// leaves the nodes' own files outdated, and an outdated copy is never applied. Pure.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "config/options/options.hpp"
#include "server/shared_config/config_history.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns "shared" if the log has the option's value, "pair" if each node has it in its files but
// both need the same, and "node" otherwise.
std::string_view scope_of(const ConfigOption& option);

// Returns where to change the option if a command cannot, and otherwise "". `own` has this node's
// own settings.
std::string setting_refusal(const Config& own, const ConfigOption& option);

struct SettingEdit {
  std::vector<ItemEdit> edits;        // The item of the key, then other merged_keys() that change.
  std::vector<std::string> warnings;  // New warnings of check_config(), and those about old names.
};
// Returns the edit that gives the setting these values, or its default if there are none. Fails for
// an unknown key, for a setting that a command cannot change, and for a value that is not allowed.
Result<SettingEdit> edit_setting(const Config& active, const Config& own, std::string_view key,
                                 const std::vector<std::string>& values);

}  // namespace tandemq
