// The crowd scenario: many clients with wills publish, and come back all at once. With --peer-port
// the broker's process is killed, and they go to the other node; --harmed of them are gone for
// good. Without, --harmed of them freeze and come back from other addresses, while their old
// connections seem to be alive. Ten dashboards with persistent sessions subscribe to the wills.
#pragma once

#include "base/result.hpp"
#include "tests/bench/settings.hpp"
#include "tests/bench/stats.hpp"

namespace tandemq {

Result<CrowdStats> run_crowd(const Settings& settings);

}  // namespace tandemq
