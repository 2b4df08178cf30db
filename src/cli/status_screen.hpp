// status_screen: `tandemqctl status` for a person: role, health and the other node first, then the
// problems, on a screen of 80 x 24. What is zero is left out; --all shows everything. Pure.
#pragma once

#include "base/json.hpp"
#include "base/wrap.hpp"

#include <string>
#include <vector>

namespace tandemq {

// `status` is the answer of the command, `problems` are the rows of `problems`, the worst first.
std::string status_screen(const Json& status, const std::vector<Json>& problems,
                          const Screen& screen);

}  // namespace tandemq
