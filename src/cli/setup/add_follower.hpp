// add_follower: `tandemqctl pair add-follower`: a third machine, at another site, follows the pair
// from now on. It joins as the second node does, with `pair join`. Called by main, its thread,
// which waits; returns the exit status.
#pragma once

#include <string>

namespace tandemq {

int run_add_follower(const std::string& socket);

}  // namespace tandemq
