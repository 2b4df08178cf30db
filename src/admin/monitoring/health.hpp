// health: the answer of a node to the health checks of a load balancer. Pure.
#pragma once

#include "admin/http/http_server.hpp"
#include "base/result.hpp"
#include "pair/node_status.hpp"

namespace tandemq {

// `status` is an error if the core thread does not answer; `stopping`: the node is about to end.
HealthReport health_of(const Result<NodeStatus>& status, bool stopping);

}  // namespace tandemq
