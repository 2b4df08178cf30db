// pair_command: runs `tandemqctl pair ...`. `create` waits for the other machine and is the server
// that it joins, so the broker needs no protocol for it. Called by main, its thread, which waits.
#pragma once

#include "base/time.hpp"
#include "cli/command_line.hpp"

#include <string>

namespace tandemq {

int run_pair(const std::string& socket, const Request& request, Instant now);

}  // namespace tandemq
