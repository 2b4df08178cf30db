// Shortens the list of `tandemqctl drops`. Pure; any thread.
#pragma once

#include "storage/timeline/entry.hpp"

#include <vector>

namespace tandemq {

// Replaces each long run of drops of one client and reason with its sum, oldest first. A sum of
// several topics has the topic "#".
std::vector<timeline::Entry> sum_drop_runs(std::vector<timeline::Entry> drops);

}  // namespace tandemq
