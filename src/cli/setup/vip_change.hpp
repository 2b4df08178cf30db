// Adds a virtual IP address to the files of a node, or removes one. Only the lines with addresses
// change, so the operator's other edits stay. Pure.
#pragma once

#include "base/result.hpp"
#include "cli/setup/network.hpp"
#include "cli/setup/pair_change.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Return the files with or without `address`. Both leave the files unchanged if there is nothing to
// do, and complete a change that reached only one file. `here` are this machine's addresses, which
// give the prefix length.
Result<NodeFiles> with_vip(const NodeFiles& files, const std::string& address,
                           const std::vector<NetworkAddress>& here);
Result<NodeFiles> without_vip(const NodeFiles& files, const std::string& address);

}  // namespace tandemq
