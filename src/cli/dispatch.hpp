// Dispatches a command of tandemqctl. One table names the commands that need work on this side;
// every other command is sent to the broker, and its response is printed.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

#include <string_view>

namespace tandemq {

// Runs a command in the main thread, and returns the exit status.
using CliHandler = int (*)(const AdminClient& client, const Request& request);

// Returns null if the command is only sent to the broker.
CliHandler find_cli_handler(std::string_view command);
// Runs the command of a parsed command line, and returns the exit status.
int run_command(Request request);

}  // namespace tandemq
