// managed_items: interprets config.managed, which lists the items whose files a tool owns. Give the
// functions a node's own settings, not those that the log has overridden. Pure.
#pragma once

#include "config/config.hpp"
#include "config/finding.hpp"
#include "server/shared_config/config_items.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns whether `passwd` is managed, and is derived from the plain passwords in users.file.
bool manages_plain_users(const Config& config);

// Returns the managed files, grouped into those that must change together: all certificates with
// their keys and OCSP responses form one group, and each other file is a group of its own.
std::map<std::string, std::vector<ItemFile>> managed_groups(const Config& config);

// Returns an error for each name in config.managed for which this node has no file, and for a
// certificate that is listed without its key or the reverse.
std::vector<Finding> check_managed(const Config& config);

// Returns a message that says where to change the item, if a tool or an environment variable owns
// it, and otherwise "".
std::string owner_note(const Config& config, std::string_view name);

// Returns whether the item is a setting whose value comes from an environment variable. Returns
// false on a follower, which only reads the configuration.
bool is_set_by_variable(const Config& config, std::string_view name);

}  // namespace tandemq
