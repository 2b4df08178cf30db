// restart_command: runs `tandemqctl restart`. Called by main, its thread, which waits.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/command_line.hpp"

#include <functional>
#include <string>

namespace tandemq {

// Runs when this node no longer leads, just before its restart. An error prevents the restart.
using BeforeRestart = std::function<Result<void>()>;
// Returns what was done. `before` may be null.
Result<std::string> restart_node(const AdminClient& client, Milliseconds timeout,
                                 const BeforeRestart& before);
// Waits for the broker's `status`: a node that changes its role does not answer for a moment.
Result<Json> await_status(const AdminClient& client, Milliseconds timeout);
// After a start: waits until the nodes are in sync. The error names what is missing.
Result<void> await_pair(const AdminClient& client, Milliseconds timeout);

int run_restart(const AdminClient& client, const Request& request);

}  // namespace tandemq
