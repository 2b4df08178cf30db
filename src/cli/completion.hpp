// completion: what a shell offers when Tab is pressed in a command line of tandemqctl. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace tandemq {

// `words` are those behind the name of the program. The last one is being typed, and may be empty.
// An option that takes a value ends in '='.
std::set<std::string> completions(const std::vector<std::string>& words);

}  // namespace tandemq
