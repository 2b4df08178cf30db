// add_follower: `tandemqctl pair add-follower`: a third machine, at another site, follows the pair
// from now on. It joins as the second node does, with `pair join`. Called by main, its thread,
// which waits; returns the exit status.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

int run_add_follower(const AdminClient& client, const Request& request);

}  // namespace tandemq
