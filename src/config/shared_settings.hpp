// Defines which settings and files must be the same on both nodes, because clients would otherwise
// notice a difference after a failover. All others belong to one machine. Shared settings that a
// reload can change are replicated through the WAL (server/shared_config/config_items.hpp). The
// nodes compare the remaining ones, and `tandemqctl pair` copies them. Pure functions; any thread.
#pragma once

#include "config/config.hpp"
#include "config/options/options.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns whether both nodes need the same value. For listeners, use the overload below.
bool is_shared(const ConfigOption& option);
// Returns whether a shared setting concerns the pair itself. A follower does not share these.
bool is_pair_setting(std::string_view key);
// Returns whether the listener is on a wildcard address or the virtual IP, and so on both nodes.
bool is_shared(const ListenerConfig& listener, const Config& config);
// Returns whether the option is the path of a file whose content is shared.
bool names_file(const ConfigOption& option);
// Returns the paths of the files whose content both nodes share, including the listeners' files,
// without duplicates.
std::vector<std::string> shared_files(const Config& config);

// Returns the path in a listener parameter such as "cert", or an empty text if it is not set.
std::string listener_file(const ListenerConfig& listener, std::string_view parameter);

}  // namespace tandemq
