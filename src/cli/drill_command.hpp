// drill_command: rehearses a failover on a pair that works: the leadership moves to the standby and
// back, while a Prober asks like a client. What it sees is judged by cli/drill. Called by main, its
// thread, which waits; the result is the exit status.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

int run_drill(const AdminClient& client, const Request& request);

}  // namespace tandemq
