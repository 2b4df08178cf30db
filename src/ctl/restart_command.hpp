// restart_command: runs `tandemqctl restart`. Called by main, its thread, which waits.
#pragma once

#include "base/time.hpp"
#include "ctl/command_line.hpp"

#include <string>

namespace tandemq {

int run_restart(const std::string& socket, const Request& request, Instant now);

}  // namespace tandemq
