// tls_issue_command: `tandemqctl tls issue` signs the server certificate again with the CA of the
// pair. Called by main, its thread, which waits; returns the exit status.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

int run_tls_issue(const AdminClient& client, const Request& request);

}  // namespace tandemq
