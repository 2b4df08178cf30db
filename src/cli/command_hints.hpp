// Finds the command that an operator means by the words of another tool, such as "user add" or
// mosquitto_ctrl's "createClient". The result is only suggested, never run. Pure; any thread.
#pragma once

#include <string>
#include <vector>

namespace tandemq {

// Returns the command for the first two of `words`, a noun and a verb in either order, or "" if
// none fits. For a task that tandemqctl does not do, returns the command line of another program.
std::string command_by_meaning(const std::vector<std::string>& words);
// Returns the usual command for a noun among the first two of `words`, such as "users", or "".
std::string command_by_noun(const std::vector<std::string>& words);

}  // namespace tandemq
