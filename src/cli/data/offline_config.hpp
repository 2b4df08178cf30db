// Runs `config history` and `config rollback` on the data.dir of a stopped broker, without changing
// its log. If root runs them, the process becomes the owner of the data. It blocks the main thread.
#pragma once

#include "cli/command_line.hpp"

namespace tandemq {

// Runs the command of the request, which has the argument "data_dir". Returns the exit status.
int run_offline_config(const Request& request);

}  // namespace tandemq
