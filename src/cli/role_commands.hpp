// role_commands: the commands whose exit status is the answer: wait, health, verify, fence.
// Called by main, its thread, which waits; each returns the exit status.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

int run_wait(const AdminClient& client, const Request& request);
int run_health(const AdminClient& client, const Request& request);
int run_verify(const AdminClient& client, const Request& request);
int run_fence(const AdminClient& client, const Request& request);

}  // namespace tandemq
