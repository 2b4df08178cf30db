// vip_command: `tandemqctl vip add` and `vip remove`, for this machine. A primary hands over first,
// so keepalived and the broker change only on a standby. Called by main, its thread, which waits.
#pragma once

#include "cli/setup/node_change.hpp"

namespace tandemq {

// Plans either command for run_node_change().
Result<NodeChange> plan_vip(const AdminClient& client, const Request& request,
                            const NodeBefore& before);

}  // namespace tandemq
