// The backlog scenario: --messages are published to --connections persistent sessions whose clients
// are away, and then fetched by them, one after the other; the broker's memory meanwhile.
#pragma once

#include "base/result.hpp"
#include "tests/bench/settings.hpp"
#include "tests/bench/stats.hpp"

namespace tandemq {

Result<BacklogStats> run_backlog(const Settings& settings);

}  // namespace tandemq
