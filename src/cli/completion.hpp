// Tab completion for the command line of tandemqctl. Pure.
#pragma once

#include "cli/command_line.hpp"

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace tandemq {

// Runs a command on the broker, and returns the rows that have arrived. Errors give no rows.
using AskForRows = std::function<std::vector<Json>(const Request&)>;

// Returns the candidates for the last of `words`, which is being typed and may be empty. `words`
// follow the program's name. The shell filters the candidates by prefix. An option that takes a
// value ends in '='. The names of clients, users and bridges come from `ask_broker`. Clients choose
// their own names, so a name is left out if a shell would interpret any of its characters.
std::set<std::string> completions(const std::vector<std::string>& words,
                                  const AskForRows& ask_broker = {});

}  // namespace tandemq
