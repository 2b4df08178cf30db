// Adds a virtual IP address to the files of a node, or removes one. Only the lines with addresses
// change, so the operator's other edits stay. Pure.
#pragma once

#include "base/result.hpp"
#include "cli/setup/network.hpp"
#include "cli/setup/pair_change.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Returns the files with the virtual IP `address` added to each one that lacks it. `here` are this
// machine's addresses, which give the prefix length. Fails if `address` is invalid, or
// keepalived.conf has no virtual IP of its family.
Result<NodeFiles> with_vip(const NodeFiles& files, const std::string& address,
                           const std::vector<NetworkAddress>& here);
// Returns the files with the virtual IP `address` removed from each one that has it. Fails if
// `address` is invalid, or is the last virtual IP of its family.
Result<NodeFiles> without_vip(const NodeFiles& files, const std::string& address);

}  // namespace tandemq
