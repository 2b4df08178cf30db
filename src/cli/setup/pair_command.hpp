// pair_command: runs `tandemqctl pair ...`. `create` waits for the other machine and is the server
// that it joins, so the broker needs no protocol for it. Called by main, its thread, which waits.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

// Each returns the exit status. run_pair_create() also runs `pair replace`.
int run_pair_create(const AdminClient& client, const Request& request);
int run_pair_join(const AdminClient& client, const Request& request);
int run_pair_leave(const AdminClient& client, const Request& request);
int run_pair_plan(const AdminClient& client, const Request& request);
int run_follower_key(const AdminClient& client, const Request& request);

}  // namespace tandemq
