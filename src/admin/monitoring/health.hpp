// health: derives the result of a load balancer's health check from a node's status. Pure; any
// thread.
#pragma once

#include "admin/http/http_server.hpp"
#include "base/result.hpp"
#include "server/pair/node_status.hpp"

namespace tandemq {

// Returns the node's health. `status` is an error if the core thread did not respond, and
// `stopping` is true during a shutdown.
HealthReport health_of(const Result<NodeStatus>& status, bool stopping);

}  // namespace tandemq
