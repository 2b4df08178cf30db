// The response of `config history`, which a daemon and tandemqctl both produce. Pure.
#pragma once

#include "base/json.hpp"
#include "server/shared_config/config_history.hpp"

#include <vector>

namespace tandemq {

// Returns a row for each of the newest versions, up to the "limit" in `arguments`.
std::vector<Json> list_versions(const ConfigHistory& history, const Json& arguments);

}  // namespace tandemq
