// Formats `tandemqctl status` for a screen of 80 x 24: the role, the health and the other node
// first, then the problems. Counts of zero are omitted; --all shows everything. Pure.
#pragma once

#include "base/json.hpp"
#include "base/wrap.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Returns the text of the screen. `status` is the response of `status`, and `problems` are the rows
// of `problems`, worst first.
std::string status_screen(const Json& status, const std::vector<Json>& problems,
                          const Screen& screen);

}  // namespace tandemq
