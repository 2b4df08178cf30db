// vip_command: `tandemqctl vip add` and `vip remove`, for this machine. A primary hands over first,
// so keepalived and the broker change only on a standby. Called by main, its thread, which waits.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

// Returns the exit status.
int run_vip_change(const AdminClient& client, const Request& request);

}  // namespace tandemq
