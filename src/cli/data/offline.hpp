// Runs commands on the files of a stopped broker, without changing its log. Each request has the
// argument "data_dir". If root runs them, the process becomes the owner of the data. The functions
// block the main thread, and return the exit status.
#pragma once

#include "cli/command_line.hpp"

namespace tandemq {

// Prints the sizes of the store for `store info`, or checks the whole store for `store verify`.
int run_offline_store(const Request& request);
// Runs `config history` or `config rollback`.
int run_offline_config(const Request& request);

}  // namespace tandemq
