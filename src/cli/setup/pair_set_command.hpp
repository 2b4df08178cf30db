// pair_set_command: runs `tandemqctl pair set address`, `network` and `gateway`, and `witness add`
// and `remove`. Called by main, its thread, which waits.
#pragma once

#include "cli/setup/node_change.hpp"

namespace tandemq {

// Each plans its command for run_node_change().
Result<NodeChange> plan_set_address(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_set_network(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_set_gateway(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_witness_add(const AdminClient&, const Request&, const NodeBefore&);
Result<NodeChange> plan_witness_remove(const AdminClient&, const Request&, const NodeBefore&);

}  // namespace tandemq
