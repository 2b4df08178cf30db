// site_command: runs `tandemqctl site follow` and `site switchover`. The file that root writes
// comes from the command line; answers of the broker only decide whether and when.
// Called by main, its thread, which waits.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

// Each returns the exit status.
int run_site_follow(const AdminClient& client, const Request& request);
int run_site_switchover(const AdminClient& client, const Request& request);

}  // namespace tandemq
