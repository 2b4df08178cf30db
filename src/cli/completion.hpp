// Tab completion for the command line of tandemqctl. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace tandemq {

// Returns the candidates for the last of `words`, which is being typed and may be empty. `words`
// follow the program's name. The shell filters the candidates by prefix. An option that takes a
// value ends in '='.
std::set<std::string> completions(const std::vector<std::string>& words);

}  // namespace tandemq
